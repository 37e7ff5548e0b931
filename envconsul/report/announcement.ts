import { basename } from "node:path";
import type { AnnouncedTool } from "../../client/index.ts";
import type { Use } from "../../protocol/api/index.ts";
import type { Config } from "../config/config.ts";
import type { Source } from "../variables/source.ts";

/**
 * Returns the state that the web UI shows. It includes the names of keys and services, but never their values or the
 * command's arguments. `loaded` has the IDs of the sources that have responded, `lastChange` describes the latest
 * response, and `problem` is the reason why the variables could not be applied, if any.
 */
export function announcedState(
	{ sources, command, file }: Pick<Config, "sources" | "command" | "file">,
	loaded: { has(id: string): boolean },
	lastChange: { readonly atMs: number; readonly cause: string } | undefined,
	problem?: string,
): ReturnType<AnnouncedTool["state"]> {
	const missing = sources.filter(({ id }) => !loaded.has(id));
	const isReady = missing.length === 0;
	const program = programName(command?.words ?? []);
	const destination = file === undefined || file.path === "-" ? "" : file.path;
	const loadState = isReady ? "rendered" : "waiting";

	return {
		Ready: isReady && problem === undefined,
		Summary: problem ?? `Sources loaded: ${sources.length - missing.length} of ${sources.length}`,
		Files: [
			{
				Name: program === "" ? "environment" : `environment of ${program}`,
				Destination: destination,
				State: problem === undefined ? loadState : "failed",
				WaitsFor: missing.map(describeSource),
				Uses: sources.flatMap((source) => toUse(source) ?? []),
				ChangedAt: lastChange === undefined ? "" : new Date(lastChange.atMs).toISOString(),
				Cause: lastChange?.cause ?? "",
				Error: problem ?? "",
				Diff: "",
			},
		],
	};
}

/**
 * Returns the name of the program. Returns an empty string if the command line starts with anything other than a plain
 * path, because that may be a variable assignment with a secret (`TOKEN=... ./run`).
 */
function programName([first = "", ...others]: readonly string[]): string {
	// A single word may be a whole shell command line, so take only its first part.
	const path = others.length > 0 ? first : (first.trim().split(/\s/, 1)[0] ?? "");
	return /^[\w./+-]+$/.test(path) ? basename(path) : "";
}

export function describeSource(source: Source): string {
	switch (source.kind) {
		case "prefix":
			return `keys under ${source.prefix}`;
		case "secret":
			return `secret ${source.request.path}`;
		case "key":
			return `key ${source.key}`;
		case "service":
		case "links":
			return `service ${source.name}`;
	}
}

/**
 * Describes what a source reads, for the web UI's "Used by" lists. Returns undefined for Vault secrets and for sources
 * that specify a datacenter, because those lists cover only the agent's own datacenter.
 */
function toUse(source: Source): Use | undefined {
	if (source.kind === "secret" || source.datacenter !== undefined) return undefined;
	switch (source.kind) {
		case "prefix":
			return { Kind: "prefix", Name: source.prefix };
		case "key":
			return { Kind: "key", Name: source.key };
		case "service":
		case "links":
			return { Kind: "service", Name: source.name };
	}
}
