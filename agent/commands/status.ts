import { setTimeout as pause } from "node:timers/promises";
import type { Client } from "../../client/index.ts";
import { serviceMaintenancePrefix } from "../../lib/api/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import { type CommandIo, requireArguments, simpleCommand } from "./command.ts";
import type { EtcdFact, Facts } from "./doctor/facts.ts";
import type { Finding } from "./doctor/finding.ts";
import { gatherFacts } from "./doctor/gather.ts";
import { findingsJson, findingsText, findingWithoutFacts } from "./doctor/report.ts";
import { quorumOf } from "./doctor/rules/server-rules.ts";
import { findings } from "./doctor/rules.ts";
import { clientFlags, withClient } from "./input/client-flags.ts";
import { columns } from "./output/columns.ts";
import { formatFlags, jsonText, wantsJson } from "./output/format.ts";
import { outputWidth } from "./output/wrap.ts";
import { untilSignals } from "./signals.ts";

const exitCodes = { healthy: 0, warning: 1, critical: 2 } as const;
const intervalMsDefault = 2_000;
const memberStatus = { alive: 1, left: 3, failed: 4 } as const;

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

interface Look {
	/** Undefined if the agent cannot be queried. */
	readonly facts: Facts | undefined;
	readonly found: readonly Finding[];
}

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
	const top = facts === undefined ? "" : `${columns(summary(facts))}\n`;
	return `${top}${found.length === 0 ? "Everything is all right.\n" : findingsText(found, outputWidth(io))}`;
}

/** Cuts the text at the end of the screen, because its beginning would scroll away. */
function fitted(text: string, rows: number): string {
	const lines = text.trimEnd().split("\n");
	// The cursor needs the last line.
	if (lines.length < rows) return text;
	const shown = lines.slice(0, Math.max(1, rows - 2));
	return `${shown.join("\n")}\n... ${lines.length - shown.length} more lines; disco status prints all\n`;
}

function summary(facts: Facts): readonly (readonly string[])[] {
	const { servers, members, unhealthy, certificates } = facts;
	const voters = servers.filter(({ isVoter }) => isVoter);
	const aliveCount = voters.filter(({ isAlive }) => isAlive).length;
	const leader = servers.find(({ address }) => address === facts.leader)?.name ?? facts.leader;
	const failed = membersIn(facts, "failed");
	const left = membersIn(facts, "left");
	const agents = [
		`${membersIn(facts, "alive").length} of ${members.length - left.length} alive`,
		...(failed.length === 0 ? [] : [`failed: ${few(failed)}`]),
		...(left.length === 0 ? [] : [`left: ${few(left)}`]),
	];
	const lost = "error" in facts.lostServers ? [] : facts.lostServers.map(({ Name }) => Name);
	const earliest = certificates.toSorted((a, b) => a.notAfterMs - b.notAfterMs)[0];
	return [
		["Agent", `${facts.node} (${facts.datacenter}), ${versionText(facts)}`],
		[
			"Servers",
			voters.length === 0
				? facts.serversError === undefined
					? "none known"
					: `unknown: ${facts.serversError}`
				: `${aliveCount} of ${voters.length} alive, ${leader === "" ? "no leader" : `leader ${leader}`}, ${toleranceText(facts)}${lost.length === 0 ? "" : `, lost: ${few(lost)}`}`,
		],
		...(facts.etcd === undefined ? [] : [["Engine", etcdText(facts.etcd)]]),
		["Agents", agents.join(", ")],
		["Services", serviceText(facts.serviceCount, unhealthy)],
		...(earliest === undefined
			? []
			: [["Certificates", `valid until ${new Date(earliest.notAfterMs).toISOString().slice(0, 10)}`]]),
	];
}

function etcdText({ endpoint, version, isReachable, isRefused, databaseBytes, hasNoSpace }: EtcdFact): string {
	if (!isReachable) return isRefused ? "etcd refuses this server" : "etcd does not answer";
	const size = databaseBytes === 0 ? ", size unknown" : `, database ${Math.ceil(databaseBytes / 1024 ** 2)} MiB`;
	return `etcd ${version === "" ? "" : `${version} `}at ${endpoint}${size}${hasNoSpace ? ", out of space" : ""}`;
}

function versionText({ revision, apiVersion }: Facts): string {
	const own = /^disco-(.+)$/.exec(revision)?.[1];
	return own === undefined ? `Consul ${apiVersion}` : `disco ${own} (API of Consul ${apiVersion})`;
}

function serviceText(count: number | undefined, unhealthy: Facts["unhealthy"]): string {
	const failing = unhealthy.filter(({ ServiceID, Status }) => ServiceID !== "" && Status === "critical");
	const maintained = new Set(failing.filter(isMaintenance).map(instanceOf));
	const failed = new Set(failing.map(instanceOf).filter((instance) => !maintained.has(instance)));
	return [
		...(count === undefined ? [] : [`${count} registered`]),
		...(failed.size === 0 ? [] : [`${failed.size} unhealthy ${failed.size === 1 ? "instance" : "instances"}`]),
		...(maintained.size === 0 ? [] : [`${maintained.size} in maintenance`]),
		...(failed.size + maintained.size === 0 ? ["all instances healthy"] : []),
	].join(", ");
}

function isMaintenance({ CheckID }: Facts["unhealthy"][number]): boolean {
	return CheckID.startsWith(serviceMaintenancePrefix);
}

function instanceOf({ Node, ServiceID }: Facts["unhealthy"][number]): string {
	return `${Node}/${ServiceID}`;
}

/** Returns how many servers may fail before nothing can be written. */
function failureTolerance(facts: Facts): number {
	const { servers, leader } = facts;
	const voters = servers.filter(({ isVoter }) => isVoter);
	if (leader === "") return 0;
	return Math.max(0, voters.filter(({ isAlive }) => isAlive).length - quorumOf(voters.length, facts));
}

function toleranceText(facts: Facts): string {
	const tolerance = failureTolerance(facts);
	return tolerance === 0 ? "none may fail" : `${tolerance} may fail`;
}

function membersIn({ members }: Facts, wanted: keyof typeof memberStatus): readonly string[] {
	return members.filter(({ Status }) => Status === memberStatus[wanted]).map(({ Name }) => Name);
}

const namesMax = 3;

function few(names: readonly string[]): string {
	const more = names.length - namesMax;
	return `${names.slice(0, namesMax).join(", ")}${more > 0 ? ` and ${more} more` : ""}`;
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
		Certificates: facts.certificates.map(({ source, notAfterMs }) => ({
			Source: source,
			ValidUntil: new Date(notAfterMs).toISOString(),
		})),
	};
}
