import { conditionTags } from "../../../lib/api/index.ts";
import { showInvisible } from "../../../lib/text/index.ts";
import type { EtcdFact, Facts } from "../doctor/facts.ts";
import type { Finding } from "../doctor/finding.ts";
import { findingsText } from "../doctor/report.ts";
import { backupText } from "../doctor/rules/backup-rules.ts";
import { routesWithProblems } from "../doctor/rules/service-rules.ts";
import { columns, oneLine } from "../output/columns.ts";
import { servicesCommand } from "../output/services-command.ts";
import { labelled, wrapped } from "../output/wrap.ts";
import { ageText } from "./age.ts";
import { failureTolerance, membersIn } from "./figures.ts";
import { lostText, reducedText } from "./lost-text.ts";
import { type ServiceRow, serviceRows, servingText } from "./service-rows.ts";

const rowsMax = 30;
const routesMax = 5;
const nameLengthMax = 24;
const labelLength = "Healthy: ".length;

export interface Look {
	/** Undefined if the agent cannot be queried. */
	readonly facts: Facts | undefined;
	readonly found: readonly Finding[];
}

/** Returns the text of `disco status`: the verdict, the findings, a line for each service that is not healthy, and the totals. */
export function statusText(
	{ facts, found }: Look,
	{ width, nowMs }: { readonly width: number; readonly nowMs: number },
): string {
	const rows = facts === undefined ? undefined : serviceRows(facts);
	const failing = rows?.filter(({ state }) => state !== "healthy") ?? [];
	const inTable = new Set(failing.map(({ name }) => name));
	const lost = facts === undefined || "error" in facts.lostServers ? [] : facts.lostServers;
	const others = found
		.filter(({ service }) => service === undefined || !inTable.has(service))
		// The block about lost servers already says that no other server may fail, so the verdict does not count that again.
		.filter(({ code }) => lost.length === 0 || code !== "NO_SPARE_SERVER");
	// These findings have blocks of their own.
	const inBlocks = ["ROUTE_PROBLEM", ...(lost.length === 0 ? [] : ["SERVER_LOST"])];
	const hasNoSpare = facts !== undefined && facts.servers.length > 0 && failureTolerance(facts) === 0;
	const listed = failing.filter(({ isOnlyReduced }) => !isOnlyReduced);
	const blocks = [
		verdictText({ facts, found }, { failing, others, width }),
		lostText(lost, { hasNoSpare, width, nowMs }),
		findingsText(
			others.filter(({ code }) => !inBlocks.includes(code)),
			width,
		),
		tableText(listed, { width, nowMs }) + reducedText(lost, failing, width),
		routesText(facts?.routes ?? [], width),
		facts === undefined ? "" : totalsText(facts, { rows, next: nextCommand(facts, rows, found), width, nowMs }),
	];
	return blocks.filter((block) => block !== "").join("\n");
}

/** The words for findings in the verdict, worst first: for one finding, and for several if that differs. */
const verdicts: readonly (readonly [codes: readonly string[], one: string, several?: string])[] = [
	[["AGENT_UNREACHABLE", "AGENT_SILENT", "NOT_AN_AGENT", "TOKEN_REFUSED", "PORT_TAKEN"], "the agent cannot be queried"],
	[["TWO_INCARNATIONS"], "servers of two incarnations run"],
	[["NO_LEADER"], "no server leads"],
	[["DISK_FULL"], "a disk is full", "disks are full"],
	[["SERVER_STOPPED"], "a server cannot write", "servers cannot write"],
	[["STATE_FULL"], "the state is full"],
	[["SERVER_LOST"], "a server is lost", "servers are lost"],
	[["SERVER_FAILED"], "a server has failed", "servers have failed"],
	[["MEMBER_FAILED"], "an agent has failed", "agents have failed"],
];

function verdictText(
	{ facts, found }: Look,
	{
		failing,
		others,
		width,
	}: { readonly failing: readonly ServiceRow[]; readonly others: readonly Finding[]; readonly width: number },
): string {
	if (found.length === 0 && failing.length === 0)
		return facts?.unchecked.length === 0
			? "OK  Everything is all right.\n"
			: "OK  No problem was found, but not everything could be checked.\n";
	const phrase = (count: number, one: string, several?: string) =>
		count === 0 ? [] : [count === 1 || several === undefined ? one : `${count} ${several}`];
	const inState = (wanted: ServiceRow["state"], words: string) =>
		phrase(failing.filter(({ state }) => state === wanted).length, `a service is ${words}`, `services are ${words}`);
	const unknown = others.filter(({ code }) => code.endsWith("S_UNKNOWN") || code === "TOKEN_LIMITED");
	const rest = others.filter(
		(each) => !unknown.includes(each) && !verdicts.some(([codes]) => codes.includes(each.code)),
	);
	const ofSeverity = (wanted: Finding["severity"]) => rest.filter(({ severity }) => severity === wanted).length;
	const parts = [
		...verdicts.flatMap(([codes, one, several]) =>
			phrase(found.filter(({ code }) => codes.includes(code)).length, one, several),
		),
		...inState("DOWN", "down"),
		...phrase(ofSeverity("critical"), "a problem needs attention", "problems need attention"),
		...inState("degraded", "degraded"),
		...phrase(unknown.length, "the health is partly unknown"),
		...phrase(ofSeverity("warning"), "there is a warning", "warnings need attention"),
		...inState("maint", "in maintenance"),
	];
	const sentence = parts.slice(0, 2).join(", and ");
	const word = found.some(({ severity }) => severity === "critical") ? "CRITICAL" : "WARNING";
	return labelled(`${word}  `, `${sentence.charAt(0).toUpperCase()}${sentence.slice(1)}.`, width);
}

function tableText(
	rows: readonly ServiceRow[],
	{ width, nowMs }: { readonly width: number; readonly nowMs: number },
): string {
	if (rows.length === 0) return "";
	const cells = rows
		.slice(0, rowsMax)
		.map((row) => [
			row.state,
			shortName(showInvisible(row.name)),
			servingText(row),
			ageText(nowMs - row.changedMs),
			showInvisible(row.cause),
		]);
	const lines = columns([["STATE", "SERVICE", "SERVING", "SINCE", "CAUSE"], ...cells])
		.trimEnd()
		.split("\n")
		.map((line) => (line.length > width ? `${line.slice(0, width - 1)}…\n` : `${line}\n`));
	const more = rows.length > rowsMax ? `and ${rows.length - rowsMax} more; disco services lists all\n` : "";
	return `${lines.join("")}${more}`;
}

function routesText(routes: Facts["routes"], width: number): string {
	const all = routesWithProblems(routes);
	const lines = all
		.slice(0, routesMax)
		.map(({ Address, Service, Problems }) =>
			oneLine(`${Address || `A route of ${Service}`}: ${Problems[0] ?? "it does not work"}`),
		);
	if (all.length > routesMax) lines.push(`and ${all.length - routesMax} more; disco routes lists all`);
	return lines.map((line) => wrapped(line, { indent: "    ", width }).trimStart()).join("");
}

/** Returns the command that shows more: about the worst service, or else about the other findings. */
function nextCommand(facts: Facts, rows: readonly ServiceRow[] | undefined, found: readonly Finding[]): string {
	const [worst] = rows ?? [];
	// Without a leader, nothing about a service can be read or mended.
	if (facts.leader !== "" && (worst?.state === "DOWN" || worst?.state === "degraded"))
		return servicesCommand(worst.name);
	if (found.length === 0) return "";
	return found.every(({ code }) => code === "ROUTE_PROBLEM") ? "disco routes" : "disco doctor";
}

/** Names lose their beginning, because they usually differ at the end. */
function shortName(name: string): string {
	return name.length > nameLengthMax ? `…${name.slice(1 - nameLengthMax)}` : name;
}

function totalsText(
	facts: Facts,
	{
		rows,
		next,
		width,
		nowMs,
	}: {
		readonly rows: readonly ServiceRow[] | undefined;
		readonly next: string;
		readonly width: number;
		readonly nowMs: number;
	},
): string {
	const { routes, etcd, certificates, leader, servers, unchecked } = facts;
	const lost = "error" in facts.lostServers ? [] : facts.lostServers.map(({ Name }) => Name);
	const alive = membersIn(facts, "alive");
	const nodeCount = new Set([...alive, ...membersIn(facts, "failed"), ...lost]).size;
	const canWrite = (name: string) =>
		facts.members.every(({ Name, Tags }) => Name !== name || Tags[conditionTags.fault] === undefined);
	const working = servers.filter(({ name, isAlive, isHealthy }) => isAlive && isHealthy !== false && canWrite(name));
	const share = (count: number, total: number, what: string) => (total === 0 ? [] : [`${count}/${total} ${what}`]);
	const healthy = [
		...share(working.length, servers.length === 0 ? 0 : servers.length + lost.length, "servers"),
		...share(alive.length, nodeCount, "nodes"),
		...(rows === undefined
			? []
			: [`${rows.filter(({ state }) => state === "healthy").length}/${rows.length} services`]),
		...share(routes.filter(({ State }) => State === "ok").length, routes.length, "routes"),
	];
	const unknown = [
		...(servers.length === 0 ? ["servers"] : []),
		...(rows === undefined ? ["services"] : []),
		...unchecked,
	];
	const tolerance = servers.length === 0 ? "" : `; ${toleranceText(failureTolerance(facts))}`;
	const earliestMs = Math.min(...certificates.map(({ notAfterMs }) => notAfterMs));
	const lines = {
		Healthy: healthy.join(", "),
		Unknown: unknown.join("; "),
		Leader: leader === "" ? "none" : `${servers.find(({ address }) => address === leader)?.name || leader}${tolerance}`,
		Engine: etcd === undefined ? "" : etcdText(etcd),
		TLS:
			certificates.length === 0
				? ""
				: `certificates are valid until ${new Date(earliestMs).toISOString().slice(0, 10)}`,
		Backup: backupText(facts, nowMs),
		Agent: `${facts.node} (${facts.datacenter}), ${versionText(facts)}`,
	};
	const totals = Object.entries(lines)
		.filter(([, text]) => text !== "")
		.map(([label, text]) => labelled(`${label}:`.padEnd(labelLength), showInvisible(text), width))
		.join("");
	// The command is not wrapped, so that it can be pasted.
	return next === "" ? totals : `${totals}${"Next:".padEnd(labelLength)}${next}\n`;
}

function toleranceText(count: number): string {
	return count === 0 ? "no server may fail" : `${count} may fail`;
}

function etcdText({ endpoint, version, isReachable, isRefused, databaseBytes, hasNoSpace }: EtcdFact): string {
	if (!isReachable) return isRefused ? "etcd refuses this server" : "etcd does not answer";
	const size = databaseBytes === 0 ? "" : `, database ${Math.ceil(databaseBytes / 1024 ** 2)} MiB`;
	return `etcd ${version} at ${endpoint}${size}${hasNoSpace ? ", out of space" : ""}`;
}

function versionText({ revision, apiVersion }: Facts): string {
	const own = /^disco-(.+)$/.exec(revision)?.[1];
	return own === undefined ? `Consul ${apiVersion}` : `disco ${own} (API of Consul ${apiVersion})`;
}
