import type { Problem, ProblemCode, Verdict, VerdictOverview } from "../../../lib/api/index.ts";
import { duration } from "../../../lib/api/verdict/duration.ts";
import { servingText } from "../../../lib/api/verdict/service-rows.ts";
import { showInvisible } from "../../../lib/text/index.ts";
import { columns, oneLine } from "../../output/columns.ts";
import { labelled, wrapped } from "../../output/wrap.ts";
import { codeInCapitals, findingOf, routeCodes, serviceCodes } from "../doctor/finding.ts";
import { findingsText } from "../doctor/report.ts";
import { ageText } from "./age.ts";
import { lostText, reducedText } from "./lost-text.ts";

const rowsMax = 30;
const routesMax = 5;
const nameLengthMax = 24;
const labelLength = "Healthy: ".length;

const statusWords = { ok: "OK", unknown: "UNKNOWN", warning: "WARNING", failure: "CRITICAL" } as const;
const serviceWords: Partial<Record<ProblemCode, string>> = {
	"service-down": "DOWN",
	"service-degraded": "degraded",
	"service-maintenance": "maint",
};

interface Screen {
	readonly width: number;
	readonly nowMs: number;
}

/** Formats the output of `disco status`: the headline, the problems, one line per unhealthy service, and the totals. */
export function statusText(verdict: Verdict, screen: Screen): string {
	const { Status, Headline, Problems: all, Overview: overview } = verdict;
	const { width } = screen;

	const main = all.some(({ IsDetail }) => !IsDetail) ? all.filter(({ IsDetail }) => !IsDetail) : all;
	const having = (codes: readonly ProblemCode[]) => main.filter(({ Code }) => codes.includes(Code));
	const unlisted = (codes: readonly ProblemCode[]) =>
		codes.reduce((sum, code) => sum + (verdict.Counts[code] ?? 0), 0) -
		all.filter(({ Code }) => codes.includes(Code)).length;

	const lost = overview?.LostServers ?? [];
	// These problems are printed in their own blocks.
	const inBlocks = [...serviceCodes, ...routeCodes, "server-lost"];
	const hasNoSpare = overview !== undefined && overview.Servers.length > 0 && overview.FailureTolerance === 0;
	const services = all.filter(({ Code }) => serviceCodes.includes(Code));

	const blocks = [
		labelled(`${statusWords[Status]}  `, `${Headline}.`, width),
		lostText(lost, { hasNoSpare, ...screen }),
		findingsText(main.filter(({ Code }) => !inBlocks.includes(Code)).map(findingOf), width),
		tableText(having(serviceCodes), unlisted(serviceCodes), screen) + reducedText(lost, services, width),
		routesText(having(routeCodes), unlisted(routeCodes), screen),
		overview === undefined
			? ""
			: totalsText(overview, verdict.Unchecked, width) + codesText(main, width) + nextText(overview, main),
	];
	return blocks.filter((block) => block !== "").join("\n");
}

function tableText(rows: readonly Problem[], unlistedCount: number, { width, nowMs }: Screen): string {
	if (rows.length === 0) return "";

	const cells = rows
		.slice(0, rowsMax)
		.map(({ Code, Subject, Instances, Since, Reason = "" }) => [
			serviceWords[Code] ?? "",
			shortName(showInvisible(Subject.Name)),
			servingText({ servingCount: Instances?.Ready ?? 0, instanceCount: Instances?.Total ?? 0 }),
			ageText(nowMs - Date.parse(Since)),
			showInvisible(Reason),
		]);

	const lines = columns([["STATE", "SERVICE", "SERVING", "SINCE", "CAUSE"], ...cells])
		.trimEnd()
		.split("\n");
	const shown = lines.map((line) => (line.length > width ? `${line.slice(0, width - 1)}…\n` : `${line}\n`));
	if (lines.some((line) => line.length > width)) shown.push("disco services NAME prints the whole cause\n");

	const moreCount = rows.length - cells.length + unlistedCount;
	return `${shown.join("")}${moreCount > 0 ? `and ${moreCount} more; disco services lists them all\n` : ""}`;
}

function routesText(routes: readonly Problem[], unlistedCount: number, { width, nowMs }: Screen): string {
	const lines = routes.slice(0, routesMax).map(({ Subject, Text, Reason, Since }) => {
		const problem = Subject.Name === "" ? Text : `${Subject.Name}: ${Reason}`;
		return oneLine(`${problem} (for ${ageText(nowMs - Date.parse(Since))})`);
	});

	const moreCount = routes.length - lines.length + unlistedCount;
	if (moreCount > 0) lines.push(`and ${moreCount} more; disco routes lists them all`);
	return lines.map((line) => wrapped(line, { indent: "    ", width }).trimStart()).join("");
}

/**
 * Returns a line that lists each problem code once, because the blocks for lost servers, services and routes do not
 * show codes.
 */
function codesText(problems: readonly Problem[], width: number): string {
	const codes = [...new Set(problems.map(({ Code }) => codeInCapitals(Code)))];
	return codes.length === 0 ? "" : labelled("Codes:".padEnd(labelLength), showInvisible(codes.join(", ")), width);
}

/** Returns a line with the command to run for more detail. The line is not wrapped, so that it can be pasted. */
function nextText({ Leader }: VerdictOverview, problems: readonly Problem[]): string {
	if (problems.length === 0) return "";
	const service = problems.find(({ Code }) => Code === "service-down" || Code === "service-degraded");
	const other = problems.every(({ Code }) => routeCodes.includes(Code)) ? "disco routes" : "disco doctor";
	// Without a leader, nothing about a service can be read or fixed.
	return `${"Next:".padEnd(labelLength)}${oneLine((Leader === "" ? undefined : service?.Advice) ?? other)}\n`;
}

/** Truncates a name from the left, because names usually differ at the end. */
function shortName(name: string): string {
	return name.length > nameLengthMax ? `…${name.slice(1 - nameLengthMax)}` : name;
}

function totalsText(overview: VerdictOverview, unchecked: readonly string[], width: number): string {
	const { Healthy: healthy, Etcd: etcd, Certificates: certificates, Leader: leader, Servers: servers } = overview;
	const shares = (["Servers", "Nodes", "Services", "Routes"] as const).flatMap((kind) => {
		const share = healthy[kind];
		return share === null || (share.Total === 0 && kind !== "Services")
			? []
			: `${share.Ready}/${share.Total} ${kind.toLowerCase()}`;
	});

	const unknown = [
		...(servers.length === 0 ? ["servers"] : []),
		...(healthy.Services === null ? ["services"] : []),
		...unchecked,
	];

	const tolerance = servers.length === 0 ? "" : `; ${toleranceText(overview.FailureTolerance)}`;
	const [earliest] = certificates.map(({ ValidUntil }) => ValidUntil).sort();
	const lines = {
		Healthy: shares.join(", "),
		Unknown: unknown.join("; "),
		Leader: leader === "" ? "none" : `${servers.find(({ Leader }) => Leader)?.Node || leader}${tolerance}`,
		Engine: etcd === undefined ? "" : etcdText(etcd),
		TLS: earliest === undefined ? "" : `certificates are valid until ${earliest.slice(0, 10)}`,
		Backup: backupText(overview),
		Agent: `${overview.Node} (${overview.Datacenter}), ${versionText(overview)}`,
	};

	return Object.entries(lines)
		.filter(([, text]) => text !== "")
		.map(([label, text]) => labelled(`${label}:`.padEnd(labelLength), showInvisible(text), width))
		.join("");
}

function toleranceText(count: number): string {
	return count === 0 ? "no server may fail" : `${count} may fail`;
}

function backupText({ MakesBackups, Backup: newest }: VerdictOverview): string {
	if (newest === null) return MakesBackups ? "none yet" : "";
	return `${duration(1_000 * newest.AgeSeconds)} old, on ${newest.Node}`;
}

function etcdText({
	Endpoint,
	Version,
	Reachable,
	Refused,
	DatabaseBytes,
	NoSpace,
}: NonNullable<VerdictOverview["Etcd"]>): string {
	if (!Reachable) return Refused ? "etcd rejects this server" : "etcd is not responding";
	const size = DatabaseBytes === 0 ? "" : `, database ${Math.ceil(DatabaseBytes / 1024 ** 2)} MiB`;
	return `etcd ${Version} at ${Endpoint}${size}${NoSpace ? ", out of space" : ""}`;
}

function versionText({ Revision, ApiVersion }: VerdictOverview): string {
	const own = /^disco-(.+)$/.exec(Revision)?.[1];
	return own === undefined ? `Consul ${ApiVersion}` : `disco ${own} (Consul API ${ApiVersion})`;
}
