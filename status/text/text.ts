import { describeDuration, formatAge } from "../../lib/duration.ts";
import { formatColumns, oneLine } from "../../lib/terminal/columns.ts";
import { wrapText, wrapWithLabel } from "../../lib/terminal/wrap.ts";
import { showInvisible } from "../../lib/text/index.ts";
import type { ClusterStatus, Problem, ProblemCode, StatusOverview } from "../../protocol/api/index.ts";
import { selectShownProblems } from "../conclusions.ts";
import { formatServingCount } from "../service-rows.ts";
import { formatProblemCode, routeCodes, serviceCodes, toFinding } from "./finding.ts";
import { formatDegradedByLoss, formatLostServers } from "./lost-text.ts";
import { formatFindings } from "./report.ts";

const rowsMax = 30;
const routesMax = 5;
const nameLengthMax = 24;
const labelLength = "Healthy: ".length;

const statusLabels = { ok: "OK", unknown: "UNKNOWN", warning: "WARNING", failure: "CRITICAL" } as const;
const serviceLabels: Partial<Record<ProblemCode, string>> = {
	"service-down": "DOWN",
	"service-degraded": "degraded",
	"service-starting": "starting",
	"service-maintenance": "maint",
};

interface Screen {
	readonly width: number;
	readonly nowMs: number;
}

/** Formats the output of `disco status`: the headline, the problems, one line per unhealthy service, and the totals. */
export function formatClusterStatus(status: ClusterStatus, screen: Screen): string {
	const { Status, Headline, Problems: allProblems, Overview: overview } = status;
	const { width } = screen;

	const mainProblems = selectShownProblems(allProblems);
	const withCodes = (codes: readonly ProblemCode[]) => mainProblems.filter(({ Code }) => codes.includes(Code));

	// The status lists only a limited number of problems, but `Counts` includes all of them.
	const countUnlisted = (codes: readonly ProblemCode[]) =>
		codes.reduce((sum, code) => sum + (status.Counts[code] ?? 0), 0) -
		allProblems.filter(({ Code }) => codes.includes(Code)).length;

	const lost = overview?.LostServers ?? [];
	// Problems with these codes are printed in their own blocks, and not as general findings.
	const codesWithOwnBlock = [...serviceCodes, ...routeCodes, "server-lost"];
	const hasNoSpare = overview !== undefined && overview.Servers.length > 0 && overview.FailureTolerance === 0;
	const serviceProblems = allProblems.filter(({ Code }) => serviceCodes.includes(Code));

	const blocks = [
		wrapWithLabel(`${statusLabels[Status]}  `, `${Headline}.`, width),
		formatLostServers(lost, { hasNoSpare, ...screen }),
		formatFindings(mainProblems.filter(({ Code }) => !codesWithOwnBlock.includes(Code)).map(toFinding), width),
		formatServiceTable(withCodes(serviceCodes), countUnlisted(serviceCodes), screen) +
			formatDegradedByLoss(lost, serviceProblems, width),
		formatRouteProblems(withCodes(routeCodes), countUnlisted(routeCodes), screen),
		overview === undefined
			? ""
			: formatTotals(overview, status.Unchecked, width) +
				formatCodes(mainProblems, width) +
				formatNextStep(overview, mainProblems),
	];
	return blocks.filter((block) => block !== "").join("\n");
}

function formatServiceTable(rows: readonly Problem[], unlistedCount: number, { width, nowMs }: Screen): string {
	if (rows.length === 0) return "";

	const cells = rows
		.slice(0, rowsMax)
		.map(({ Code, Subject, Instances, Since, Reason = "" }) => [
			serviceLabels[Code] ?? "",
			shortName(showInvisible(Subject.Name)),
			formatServingCount({ servingCount: Instances?.Ready ?? 0, instanceCount: Instances?.Total ?? 0 }),
			formatAge(nowMs - Date.parse(Since)),
			showInvisible(Reason),
		]);

	const lines = formatColumns([["STATE", "SERVICE", "SERVING", "SINCE", "CAUSE"], ...cells])
		.trimEnd()
		.split("\n");
	const clipped = lines.map((line) => (line.length > width ? `${line.slice(0, width - 1)}…\n` : `${line}\n`));
	if (lines.some((line) => line.length > width)) clipped.push("run disco services NAME to see the full cause\n");

	const moreCount = rows.length - cells.length + unlistedCount;
	return `${clipped.join("")}${moreCount > 0 ? `and ${moreCount} more; run disco services to list them all\n` : ""}`;
}

function formatRouteProblems(routes: readonly Problem[], unlistedCount: number, { width, nowMs }: Screen): string {
	const lines = routes.slice(0, routesMax).map(({ Subject, Text, Reason, Since }) => {
		const problem = Subject.Name === "" ? Text : `${Subject.Name}: ${Reason}`;
		return oneLine(`${problem} (for ${formatAge(nowMs - Date.parse(Since))})`);
	});

	const moreCount = routes.length - lines.length + unlistedCount;
	if (moreCount > 0) lines.push(`and ${moreCount} more; run disco routes to list them all`);
	return lines.map((line) => wrapText(line, { indent: "    ", width }).trimStart()).join("");
}

/**
 * Returns a line that lists each problem code once, because the blocks for lost servers, services and routes do not
 * show codes.
 */
function formatCodes(problems: readonly Problem[], width: number): string {
	const codes = [...new Set(problems.map(({ Code }) => formatProblemCode(Code)))];
	return codes.length === 0 ? "" : wrapWithLabel("Codes:".padEnd(labelLength), showInvisible(codes.join(", ")), width);
}

/** Returns a line with the command to run for more detail. The line is not wrapped, so that it can be pasted. */
function formatNextStep({ Leader }: StatusOverview, problems: readonly Problem[]): string {
	if (problems.length === 0) return "";

	const serviceProblem = problems.find(({ Code }) =>
		["service-down", "service-degraded", "service-starting"].includes(Code),
	);
	// Ignore a service's advice if there is no leader, because nothing about the service can then be read or fixed.
	const serviceCommand = Leader === "" ? undefined : serviceProblem?.Advice;
	const generalCommand = problems.every(({ Code }) => routeCodes.includes(Code)) ? "disco routes" : "disco doctor";
	return `${"Next:".padEnd(labelLength)}${oneLine(serviceCommand ?? generalCommand)}\n`;
}

/** Truncates a name from the left, because names usually differ at the end. */
function shortName(name: string): string {
	return name.length > nameLengthMax ? `…${name.slice(1 - nameLengthMax)}` : name;
}

/**
 * Formats the summary at the end of the output, with labeled lines such as `Healthy:` and `Leader:`. Empty lines are
 * omitted.
 */
function formatTotals(overview: StatusOverview, unchecked: readonly string[], width: number): string {
	const { Healthy: healthy, Etcd: etcd, Certificates: certificates, Servers: servers } = overview;

	const unknown = [
		...(servers.length === 0 ? ["servers"] : []),
		...(healthy.Services === null ? ["services"] : []),
		...unchecked,
	];

	// ISO timestamps sort chronologically.
	const [earliestExpiry] = certificates.map(({ ValidUntil }) => ValidUntil).sort();
	const lines = {
		Healthy: formatHealthyCounts(healthy),
		Unknown: unknown.join("; "),
		Leader: formatLeader(overview),
		Engine: etcd === undefined ? "" : formatEtcd(etcd),
		TLS: earliestExpiry === undefined ? "" : `certificates are valid until ${earliestExpiry.slice(0, 10)}`,
		Backup: formatBackup(overview),
		Agent: `${overview.Node} (${overview.Datacenter}), ${formatVersion(overview)}`,
	};

	return Object.entries(lines)
		.filter(([, text]) => text !== "")
		.map(([label, text]) => wrapWithLabel(`${label}:`.padEnd(labelLength), showInvisible(text), width))
		.join("");
}

/** Formats counts such as `3/3 servers, 4/5 services`. */
function formatHealthyCounts(healthy: StatusOverview["Healthy"]): string {
	const counts = (["Servers", "Nodes", "Services", "Routes"] as const).flatMap((kind) => {
		const count = healthy[kind];
		// Skip counts that are unknown or empty. Only the services are also shown as `0/0`.
		if (count === null || (count.Total === 0 && kind !== "Services")) return [];
		return `${count.Ready}/${count.Total} ${kind.toLowerCase()}`;
	});
	return counts.join(", ");
}

/** Formats the leader's name (or else its address) and, if the servers are known, how many of them can fail. */
function formatLeader({ Leader: leaderAddress, Servers: servers, FailureTolerance }: StatusOverview): string {
	if (leaderAddress === "") return "none";

	const leaderName = servers.find(({ Leader }) => Leader)?.Node || leaderAddress;
	const tolerance = servers.length === 0 ? "" : `; ${formatTolerance(FailureTolerance)}`;
	return `${leaderName}${tolerance}`;
}

function formatTolerance(count: number): string {
	return count === 0
		? "the cluster stops if a server fails"
		: `the cluster survives the loss of ${count} ${count === 1 ? "server" : "servers"}`;
}

/**
 * Formats the age and the place of the newest backup. It never says that a copy exists or that none does, because disco
 * knows neither what `backup.command` does nor whether another program copies the files.
 */
function formatBackup({ MakesBackups, Backup: newest }: StatusOverview): string {
	if (newest === null) return MakesBackups ? "none yet" : "";

	const text = `${describeDuration(1_000 * newest.AgeSeconds)} old, on ${newest.Node}`;
	return newest.HasCommand ? text : `${text}; disco does not copy backups off that machine`;
}

function formatEtcd({
	Endpoint,
	Version,
	Reachable,
	Refused,
	DatabaseBytes,
	NoSpace,
}: NonNullable<StatusOverview["Etcd"]>): string {
	if (!Reachable) return Refused ? "etcd rejects this server" : "etcd is not responding";
	const size = DatabaseBytes === 0 ? "" : `, database ${Math.ceil(DatabaseBytes / 1024 ** 2)} MiB`;
	return `etcd ${Version} at ${Endpoint}${size}${NoSpace ? ", out of space" : ""}`;
}

function formatVersion({ Revision, ApiVersion }: StatusOverview): string {
	const discoVersion = /^disco-(.+)$/.exec(Revision)?.[1];
	return discoVersion === undefined ? `Consul ${ApiVersion}` : `disco ${discoVersion} (Consul API ${ApiVersion})`;
}
