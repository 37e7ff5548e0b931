import type { AnnouncedTool } from "../../client/index.ts";
import type { ToolFile, Use } from "../../lib/api/index.ts";
import type { TemplateReport } from "../runner/index.ts";
import type { Status, TemplateStatus, WaitStatus } from "./status.ts";

/**
 * Fixed texts that explain why data is missing. They are sent to the agent instead of the error messages, which may
 * quote a response and thus reveal data.
 */
const reasons: Readonly<Record<WaitStatus["Reason"], string>> = {
	absent: "does not exist",
	denied: "the token lacks permission",
	no_datacenter: "unknown datacenter",
	unreachable: "the agent cannot be reached",
	error: "cannot be read",
	asked: "no response yet",
};

/** The maximum number of files that are sent to the agent, and of dependencies and missing dependencies per file. */
const filesMax = 200;
const usesMax = 200;
const waitsMax = 20;

/**
 * Returns the state that is announced to the agent and shown in the web UI. It contains the names of keys and services,
 * but no values. With `includesDiffs`, it also contains the latest diff of each file, except for files that may contain
 * secrets.
 */
export function announcedState(
	{ Ready, Templates, Balancer }: Status,
	reports: readonly TemplateReport[],
	includesDiffs: boolean,
): ReturnType<AnnouncedTool["state"]> {
	const rendered = Templates.filter(({ State }) => State === "rendered").length;
	const files = Templates.slice(0, filesMax);
	return {
		Ready,
		Summary: Balancer?.Problems[0] ?? `Templates up to date: ${rendered} of ${Templates.length}`,
		Files: files.map((template, position) => toToolFile(template, reports[position], includesDiffs)),
		...(Balancer && { Routes: Balancer.Routes, Problems: Balancer.Causes }),
	};
}

function toToolFile(status: TemplateStatus, report: TemplateReport | undefined, includesDiffs: boolean): ToolFile {
	const { Name, Destination, State, WaitsFor, Dependencies, ChangedAt } = status;
	return {
		Name,
		Destination,
		State,
		WaitsFor: WaitsFor.slice(0, waitsMax).map(({ Dependency, Reason }) => `${Dependency}: ${reasons[Reason]}`),
		Uses: Dependencies.flatMap((id) => parseDependencyUse(id) ?? []).slice(0, usesMax),
		ChangedAt: ChangedAt ?? "",
		Cause: report?.cause ?? "",
		// Send only the error's code, because its message may quote the output of a command, which may contain secrets.
		Error: report?.error === undefined ? "" : `failed (${report.error.code}); see the log of disco-template`,
		Diff: includesDiffs ? (report?.change?.() ?? "") : "",
	};
}

/**
 * Parses a dependency's ID into what it reads: `kv.block(app/name)` reads a key. Returns undefined for other kinds of
 * dependencies, and for those outside the agent's own datacenter.
 */
export function parseDependencyUse(id: string): Use | undefined {
	const [, kind = "", text = ""] = /^([\w.]+)\((.*)\)$/s.exec(id) ?? [];

	// An `@` introduces the name of a datacenter.
	if (/^kv\.(?:block|get)$/.test(kind)) return text.includes("@") ? undefined : { Kind: "key", Name: text };
	if (kind.startsWith("kv.")) return text.includes("@") ? undefined : { Kind: "prefix", Name: text };
	if (kind === "catalog.node") return text.includes("@") ? undefined : { Kind: "node", Name: text };
	if (!/^health\.(?:service|connect)$/.test(kind)) return undefined;

	// The text has the form `[TAG.]NAME[@DATACENTER][~NEAR][|FILTER]`, where NAME may be quoted.
	const [, quoted, plain, datacenter] =
		/^(?:[\w=:.-]+\.)?(?:("(?:[^"\\]|\\.)*")|([\w-]+))(@[\w.-]+)?(?:~[\w.-]+)?(?:\|[\w,]*)?$/s.exec(text) ?? [];
	const name = quoted === undefined ? plain : (JSON.parse(quoted) as string);
	return name === undefined || datacenter !== undefined ? undefined : { Kind: "service", Name: name };
}
