import { isDeepStrictEqual } from "node:util";
import type { Tool } from "../../../protocol/api/index.ts";

/** The kinds of tool that are missed if they stop reporting. `template` includes disco-env. */
export type Role = "balancer" | "registrator" | "template";

/**
 * How long such a tool is listed as silent, unless another one replaces it. Nothing else shows that a disco-template is
 * missing, so its warning lasts longer.
 */
export const silentRetentionMs: Readonly<Record<Role, number>> = {
	balancer: 5 * 60_000,
	registrator: 5 * 60_000,
	template: 24 * 3_600_000,
};

/** `owesGoodbye` is true for a tool on this machine that has promised to say when it stops on purpose. */
export function detectRole({ Name, Routes, Files }: Tool, owesGoodbye: boolean): Role | undefined {
	if (Routes !== undefined) return "balancer";
	if (owesGoodbye && (Name === "disco-env" || Files.some(({ Destination }) => Destination !== ""))) return "template";
	return Name === "disco-registrator" ? "registrator" : undefined;
}

export function sharesFile(a: Tool, b: Tool): boolean {
	const destinations = new Set(a.Files.map(({ Destination }) => Destination));
	return b.Files.some(({ Destination }) => Destination !== "" && destinations.has(Destination));
}

/** Returns whether both tools are a disco-env for the same program and sources, as replicas are. */
export function sharesProgram(a: Tool, b: Tool): boolean {
	const describe = ({ Files }: Tool) => Files.map(({ Name, Destination, Uses }) => [Name, Destination, Uses]);
	return a.Name === "disco-env" && a.Name === b.Name && isDeepStrictEqual(describe(a), describe(b));
}

/** Returns what is known about a tool that may still run, but whose reports cannot arrive. `Summary` says why. */
export function toUnknownTool(
	{ Name, ID, Host, Version, StartedAt, Node, Address, Files }: Tool,
	Summary: string,
): Tool {
	const files = Files.map((each) => ({ ...each, State: "stale", IsUnknown: true, Diff: "" }) as const);
	return { Name, ID, Host, Version, StartedAt, Node, Address, Ready: false, Summary, Files: files };
}

/** Returns what is still known about a tool that has stopped reporting. */
export function toSilentTool(tool: Tool, role: Role, cause = "it has died or hangs"): Tool {
	const { Name, ID, Host, Version, StartedAt, Node, Address, Files } = tool;
	const silent = { Name, ID, Host, Version, StartedAt, Node, Address, Ready: false };

	if (role === "template") {
		const file = Files.find(({ Destination }) => Destination !== "")?.Destination ?? `the ${Files[0]?.Name}`;
		const Summary = `${cause}, so ${file} is no longer updated; start it again`;
		// The status reports a tool that is not ready and has no `Problems` as a warning.
		return { ...silent, Summary, Files: Files.map((each) => ({ ...each, State: "stale", Diff: "" })) };
	}

	const text = `the ${role} has stopped reporting`;
	const advice = `check the ${role}'s log to see why it exited, and start it again. If you stopped it on purpose, this warning clears after ${silentRetentionMs[role] / 60_000} minutes`;
	return { ...silent, Summary: text, Files: [], Problems: [{ Code: `${role}-silent`, Text: text, Advice: advice }] };
}

/** Leaves out what changes with each rendering, or can quote a file. */
export function withoutDetails({ Changes: _, Files, ...tool }: Tool): Tool {
	const none = { WaitsFor: [], ChangedAt: "", Cause: "", Error: "", Diff: "" };
	return {
		...tool,
		Files: Files.map(({ Name, Destination, State, Uses }) => ({ Name, Destination, State, Uses, ...none })),
	};
}
