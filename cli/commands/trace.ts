import { readJson, type Trace, type TraceStepName } from "../../client/index.ts";
import { fallbackOnFailure } from "../../lib/async/fallback-on-failure.ts";
import { formatColumns } from "../../lib/terminal/columns.ts";
import { requireArguments, simpleCommand } from "../command.ts";
import { clientFlags, serverFlags, withClient } from "../input/client-flags.ts";
import { allNodes } from "../input/hidden-entries.ts";
import { formatFlags, jsonText, wantsJson } from "../output/format.ts";
import { describeMissingService } from "../output/unknown-service.ts";

const stepTexts: Readonly<Record<TraceStepName, string>> = {
	event: "inspected the container",
	register: "wrote the service",
	raft: "stored the change",
	watch: "received the change",
	render: "wrote files",
	command: "ran the command",
	runtime: "changed HAProxy's servers",
};

export const trace = simpleCommand({
	usage: "[options] SERVICE",
	about: "Print a service's recent changes, and how long each step took until programs applied them.",
	examples: ["disco trace api", "disco trace -limit=1 -format=json api"],
	flags: {
		limit: { kind: "int", usage: "Number of changes (default: 5)" },
		...formatFlags,
		datacenter: serverFlags.datacenter,
		...clientFlags,
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 1, 1, "one SERVICE");
		const [service = ""] = rest;
		const json = wantsJson(values.format);

		return withClient(values, io, async (client, _read, hidden) => {
			const query = { service, limit: values.limit ?? 5 };
			const listed = await readJson<readonly Trace[]>(client, "/v1/disco/traces", {}, query);
			const traces = listed.value;
			if (traces.length === 0) await hidden.refuse(listed, allNodes);

			if (json) io.stdout(jsonText(traces));
			else if (traces.length === 0) io.stdout(`No changes to ${service} in the last 24 hours\n`);
			else io.stdout(traces.map(formatTrace).join("\n"));

			// If there are no changes, the name may be mistyped, so check whether the service exists. If there are changes,
			// skip this check, because a service that has been removed still has its history.
			const missing =
				traces.length === 0
					? await describeMissingService(client, service).catch(fallbackOnFailure(undefined))
					: undefined;
			if (missing !== undefined) io.stderr(`Warning: ${missing}\n`);
			return 0;
		});
	},
});

function formatTrace(change: Trace): string {
	const { Time, Instance, Node, Index, TotalMs, Steps } = change;
	const rows = Steps.map(({ Name, Program, Host, Target, StartMs, DurationMs }) => [
		`  +${StartMs.toFixed(1)} ms`,
		`${DurationMs.toFixed(1)} ms`,
		`${Program} on ${Host}`,
		`${stepTexts[Name]}${Target === "" ? "" : ` (${Target})`}`,
	]);
	const location = Instance === "" ? Node : `${Instance} on ${Node}`;
	return `${Time}  ${location} ${describeChange(change)} (index ${Index}, ${TotalMs.toFixed(1)} ms)\n${formatColumns(rows)}`;
}

function describeChange({ Kind, Check, Before, After }: Trace): string {
	if (Kind === "check") return `has check "${Check}" ${Before ?? "new"} -> ${After ?? "removed"}`;
	if (Before === undefined) return "was registered";
	return After === undefined ? "was deregistered" : "was changed";
}
