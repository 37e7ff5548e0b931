import { setTimeout as pause } from "node:timers/promises";
import type { Client } from "../../client/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import { type CommandIo, requireArguments, simpleCommand } from "./command.ts";
import type { Facts } from "./doctor/facts.ts";
import { gatherFacts } from "./doctor/gather.ts";
import { findingsJson, findingWithoutFacts } from "./doctor/report.ts";
import { backupJson } from "./doctor/rules/backup-rules.ts";
import { findings } from "./doctor/rules.ts";
import { clientFlags, withClient } from "./input/client-flags.ts";
import { formatFlags, jsonText, wantsJson } from "./output/format.ts";
import { outputWidth } from "./output/wrap.ts";
import { untilSignals } from "./signals.ts";
import { failureTolerance, membersIn } from "./status/figures.ts";
import { type Look, statusText } from "./status/text.ts";

const exitCodes = { healthy: 0, warning: 1, critical: 2 } as const;
const intervalMsDefault = 2_000;

export const status = simpleCommand({
	usage: "[options]",
	about: `Show on one screen whether servers, agents, services and certificates are healthy, and what to do if not. "disco doctor" also checks DNS,
ports and every node.

The exit code is 0 when everything is all right, 1 when there are only warnings, and 2 when something is critical or the agent
cannot be asked.`,
	examples: ["disco status", "disco status -watch", "disco status -format=json | jq .FailureTolerance"],
	flags: {
		watch: { kind: "bool", usage: "Repeat until Ctrl-C" },
		interval: { kind: "duration", usage: "Pause between two checks with -watch (default: 2s)" },
		...formatFlags,
		...clientFlags,
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const json = wantsJson(values.format);
		const intervalMs = values.interval ?? intervalMsDefault;
		if (intervalMs <= 0) throw new DiscoError("FLAG_VALUE_INVALID", "option -interval: give more than 0");
		return withClient(values, io, async (client) => {
			if (values.watch !== true) {
				const seen = await look(client);
				io.stdout(shownText(seen, { json, io }));
				return exitCodes[severityOf(seen)];
			}
			const signals = untilSignals();
			try {
				while (!signals.signal.aborted) {
					const seen = await look(client);
					// Clear the screen only now, so that the old text stays until the new one is ready. In a pipe, a line with the time separates
					// the texts.
					if (!json) io.stdout(io.columns === undefined ? `--- ${new Date().toISOString()}\n` : "\u001b[H\u001b[J");
					const text = shownText(seen, { json, io });
					io.stdout(json || io.rows === undefined ? text : fitted(text, io.rows));
					await pause(intervalMs, undefined, { signal: signals.signal }).catch(() => undefined);
				}
			} finally {
				signals.release();
			}
			return exitCodes.healthy;
		});
	},
});

async function look(client: Client): Promise<Look> {
	const facts = await gatherFacts(client, {
		nowMs: Date.now,
		resolver: undefined,
		certificates: [],
		isThorough: false,
	});
	return "code" in facts
		? { facts: undefined, found: [findingWithoutFacts(facts)] }
		: { facts, found: findings(facts, Date.now()) };
}

function severityOf({ found }: Look): keyof typeof exitCodes {
	if (found.length === 0) return "healthy";
	return found.some(({ severity }) => severity === "critical") ? "critical" : "warning";
}

function shownText(seen: Look, { json, io }: { readonly json: boolean; readonly io: CommandIo }): string {
	const { facts, found } = seen;
	if (json) {
		const figures = facts === undefined ? {} : summaryJson(facts);
		return jsonText({ Status: severityOf(seen), ...figures, Findings: findingsJson(found) });
	}
	return statusText(seen, { width: outputWidth(io), nowMs: Date.now() });
}

/** Cuts the text at the end of the screen, because its beginning would scroll away. */
function fitted(text: string, rows: number): string {
	const lines = text.trimEnd().split("\n");
	// The cursor needs the last line.
	if (lines.length < rows) return text;
	const shown = lines.slice(0, Math.max(1, rows - 2));
	return `${shown.join("\n")}\n... ${lines.length - shown.length} more lines; disco status prints all\n`;
}

function summaryJson(facts: Facts): object {
	return {
		Node: facts.node,
		Datacenter: facts.datacenter,
		Revision: facts.revision,
		Leader: facts.leader,
		FailureTolerance: failureTolerance(facts),
		Servers: facts.servers.map(({ id, name, address, isVoter, isAlive, behindCount }) => ({
			ID: id,
			Node: name,
			Address: address,
			Voter: isVoter,
			Alive: isAlive,
			Leader: address === facts.leader,
			EntriesBehind: behindCount,
		})),
		LostServers: "error" in facts.lostServers ? null : facts.lostServers,
		...(facts.etcd === undefined
			? {}
			: {
					Etcd: {
						Endpoint: facts.etcd.endpoint,
						Version: facts.etcd.version,
						Reachable: facts.etcd.isReachable,
						Refused: facts.etcd.isRefused,
						DatabaseBytes: facts.etcd.databaseBytes,
						NoSpace: facts.etcd.hasNoSpace,
					},
				}),
		Agents: {
			Alive: membersIn(facts, "alive"),
			Failed: membersIn(facts, "failed"),
			Left: membersIn(facts, "left"),
		},
		Unchecked: facts.unchecked,
		Backup: backupJson(facts, Date.now()),
		Certificates: facts.certificates.map(({ source, notAfterMs }) => ({
			Source: source,
			ValidUntil: new Date(notAfterMs).toISOString(),
		})),
	};
}
