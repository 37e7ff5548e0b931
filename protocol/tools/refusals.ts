import { existsSync } from "node:fs";
import { hostname } from "node:os";
import { resolve } from "node:path";
import { errorCode, errorMessage } from "../../lib/errors.ts";
import type { Announcement } from "../api/index.ts";
import { findOwnUnit, isSystemdUnit } from "./own-unit.ts";

// Tells the agent that a tool has refused its configuration or a template, or that its program has failed. Otherwise
// only the tool's log would show it.

/** How long a tool that exits waits for the agent. */
const timeoutMs = 1_000;

/** Matches `FILE:LINE:`, also in the form that Go's template parser has. */
const placePattern = /(?:^|\s)([^\s:"]+):(?: parse: template: :)?(\d+):/;

/** Returns the `Configuration` of a tool's announcements. */
export function identifyConfiguration(paths: readonly string[]): string | undefined {
	const unit = findOwnUnit();
	const lines = [unit && `${unit} of user ${process.getuid?.()}`, paths.map((path) => resolve(path)).join(", ")];
	return lines.filter(Boolean).join("\n") || undefined;
}

/** Returns the kind of an error and its place. The rest of its message may quote a secret. */
export function describeCause(error: unknown): string {
	const [, file = "", line] = placePattern.exec(errorMessage(error)) ?? [];
	return `${errorCode(error) ?? "an error"}${existsSync(file) ? ` at ${file}:${line}` : ""}`;
}

/** Returns the problem of a tool that keeps running with what it had before a reload. */
export function describeRefusedReload(error: unknown): string {
	return `it has refused to reload (${describeCause(error)}), so the edit has no effect, and its next start would fail; correct the configuration or template, and reload again`;
}

/** The part of the agent's client that is needed here. */
interface Client {
	readonly consumers: { announce(announcement: Announcement, options: { readonly timeoutMs: number }): Promise<void> };
	close(): void;
}

interface RefusedStart {
	readonly name: string;
	/** Says what was refused. It must not contain secrets. */
	readonly cause: string;
	readonly configPaths: readonly string[];
	readonly destinations: readonly string[];
}

/** Opens a client. Without a token, it lets a tool report that it cannot read its token. */
type OpenClient = (options: { readonly hasToken: boolean }) => Client | Promise<Client>;

/**
 * Leaves a warning in the status, which lasts until a tool runs with the same configuration or destination. A first
 * attempt leaves none, because its correction may use other paths: somebody sees it in a terminal, or its files do not
 * exist. A systemd unit leaves a short one then, because nobody may see that it keeps failing. Never fails.
 */
export async function announceRefusedStart(start: RefusedStart, openClient: OpenClient): Promise<void> {
	const destinations = start.destinations.filter((path) => existsSync(path));
	const hasConfigFiles = start.configPaths.length > 0 && start.configPaths.every((path) => existsSync(path));
	if (destinations.length === 0 && !hasConfigFiles) {
		// With one ID, each attempt replaces the warning about the previous one.
		if (isSystemdUnit()) await announceExit(start.name, start.cause, { ID: "0", Files: [] }, openClient);
		return;
	}

	const blank = { Name: "", WaitsFor: [], Uses: [], ChangedAt: "", Cause: "", Error: "", Diff: "" };
	const Files = destinations.map((Destination) => ({ ...blank, Destination, State: "failed" as const }));
	const Configuration = identifyConfiguration(start.configPaths);
	await announceExit(start.name, start.cause, { Files, ...(Configuration && { Configuration }) }, openClient);
}

/** Returns whether a command line that cannot be parsed seems to choose another agent, or to want no reports. */
export function mayAvoidDefaultAgent(args: readonly string[]): boolean {
	return args.some((word) => /^--?(once|dry|compat|announce(?!=(?!off))|consul-addr|etcd[\w-]*)(=|$)/.test(word));
}

/** Leaves a warning about a tool that exits because of a failure, unless that is shown in a terminal. Never fails. */
export async function announceExit(
	name: string,
	cause: string,
	job: Pick<Announcement, "Files" | "Configuration"> & { readonly ID?: string },
	openClient: OpenClient,
): Promise<void> {
	if (process.stderr.isTTY) return;

	async function send(hasToken: boolean): Promise<void> {
		const client = await openClient({ hasToken });
		const Summary = `it has exited (${cause}), so it no longer follows changes; correct the cause that its log shows, and start it again`;
		// Without a start time, the status does not take the tool for one that is still starting.
		const identity = { Name: name, ID: String(process.pid), Host: hostname(), Version: "", StartedAt: "" };
		await client.consumers
			.announce({ ...identity, Ready: false, Summary, ...job, HasExited: true }, { timeoutMs })
			.finally(() => client.close());
	}

	try {
		await send(true).catch((error: unknown) => {
			if (errorCode(error) !== "TOKEN_FILE_UNREADABLE") throw error;
			return send(false);
		});
	} catch {
		// The tool has printed why it exits. That the agent is down, or is Consul, would only distract from that.
	}
}
