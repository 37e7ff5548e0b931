import type { Expiry } from "../../lib/secrets/vault.ts";
import { oneLine } from "../../lib/text/index.ts";
import type { DomainsReport, RouteReport, ToolProblem } from "../../protocol/api/index.ts";
import { formatHaproxyStatus, type HaproxyStatus } from "../haproxy/index.ts";
import type { TemplateReport } from "../runner/index.ts";
import type { Reason } from "./reasons.ts";
import type { FailingWatch } from "./watch-health.ts";

/** The status of the load balancer that a `routes` block configures. */
export interface BalancerStatus {
	readonly Ready: boolean;
	/** The reasons why the balancer as a whole is not up to date. */
	readonly Problems: readonly string[];
	/** The same problems as in `Problems`, each with a machine-readable code. */
	readonly Causes: readonly ToolProblem[];
	readonly Reloads: number;
	readonly Routes: readonly RouteReport[];
	/** Absent if no service has been given a domain. */
	readonly Domains?: DomainsReport;
}

/** The status of one template (`/v1/templates`). Times are in RFC 3339 format. */
export interface TemplateStatus {
	readonly Name: string;
	/** Path of the destination, or name of the group. */
	readonly Destination: string;
	readonly State: TemplateReport["state"];
	readonly WaitsFor: readonly WaitStatus[];
	readonly Dependencies: readonly string[];
	/** How many times its files have changed. */
	readonly Rendered: number;
	/** How many times a new file was rejected by the limits or the check command. */
	readonly Refused: number;
	/** How many times the previous files were restored. */
	readonly RolledBack: number;
	/** How many times rendering, writing or the command failed, not counting rejections and rollbacks. */
	readonly Failed: number;
	readonly ChangedAt: string | null;
	readonly Error: string | null;
}

/** A dependency that a template is waiting for, and the reason why its data is missing. */
export interface WaitStatus {
	readonly Dependency: string;
	/** Position of the first use: `SOURCE:LINE:COLUMN`. */
	readonly At: string;
	readonly Reason: Reason["code"];
	readonly Text: string;
}

/** The status of a running program. */
export interface Status {
	readonly Ready: boolean;
	readonly Agent: string;
	/** The number of distinct dependencies that are being watched. */
	readonly Watches: number;
	/** The number of times a watch was restarted because it hung. */
	readonly WatchRestarts: number;
	/** Watches whose last read failed. Templates keep using the last data that was received. */
	readonly Failing: readonly FailingWatch[];
	readonly Templates: readonly TemplateStatus[];
	/** The expiry times of the Vault token, leases and certificates. Absent if there are none. */
	readonly Expiries?: readonly Expiry[];
	/** Absent if no HAProxy is managed. */
	readonly Haproxy?: readonly HaproxyStatus[];
	/** The reason why HAProxy keeps the program from being ready. */
	readonly HaproxyProblem?: string;
	/** Why the files no longer follow their data or no longer have a reader, although they are rendered. */
	readonly Problem?: string;
	/** Absent if the configuration has no `routes` block. */
	readonly Balancer?: BalancerStatus | undefined;
}

export function templateStatus(
	report: TemplateReport,
	destination: string,
	reasonFor: (id: string) => Reason,
): TemplateStatus {
	const { counts, changedAtMs } = report;
	return {
		Name: report.name,
		Destination: destination,
		State: report.state,
		WaitsFor: report.waits.map(({ dependency: { id }, at }) => {
			const { code, text } = reasonFor(id);
			return { Dependency: id, At: at, Reason: code, Text: text };
		}),
		Dependencies: report.dependencies.map(({ id }) => id),
		Rendered: counts.rendered,
		Refused: counts.refused,
		RolledBack: counts.rolledBack,
		Failed: counts.failed,
		ChangedAt: changedAtMs === undefined ? null : new Date(changedAtMs).toISOString(),
		Error: report.error?.message ?? null,
	};
}

/**
 * Returns the status with secrets removed. An error may quote a secret, and the name of a dependency may be derived
 * from one.
 */
export function redactedStatus(status: Status, redact: (text: string) => string): Status {
	const redactEntry = <T extends FailingWatch | WaitStatus>(entry: T): T => ({
		...entry,
		Dependency: redact(entry.Dependency),
		Text: redact(entry.Text),
	});

	const Templates = status.Templates.map((template) => ({
		...template,
		WaitsFor: template.WaitsFor.map(redactEntry),
		Dependencies: template.Dependencies.map(redact),
		Error: template.Error === null ? null : redact(template.Error),
	}));

	const Balancer = status.Balancer && {
		...status.Balancer,
		Problems: status.Balancer.Problems.map(redact),
		Causes: status.Balancer.Causes.map((problem) => ({ ...problem, Text: redact(problem.Text) })),
		Routes: status.Balancer.Routes.map((route) =>
			route.Problems.length === 0 ? route : { ...route, Problems: route.Problems.map(redact) },
		),
	};

	return { ...status, Templates, Failing: status.Failing.map(redactEntry), Balancer };
}

/** Formats a line about missing data: `t.ctmpl:3:5 waits for kv.block(a): does not exist`. */
function formatWaitLine({ At, Dependency, Text }: WaitStatus): string {
	return `${At} waits for ${Dependency}: ${Text}`;
}

/** Formats the status for a terminal. */
export function formatStatus(status: Status): string {
	const { Ready, Agent, Watches, Failing, Templates, Expiries = [], Haproxy = [], Balancer } = status;
	const lines = [`${Ready ? "ready" : "not ready"}: ${Templates.length} templates, ${Watches} watches, agent ${Agent}`];

	for (const template of Templates) lines.push(...formatTemplateLines(template));
	for (const { Dependency, Since, Text } of Failing) lines.push(`failing   ${Dependency} since ${Since}: ${Text}`);
	for (const { Name, Kind, EndsAt } of Expiries) lines.push(`expires   ${Name} at ${EndsAt}  (${Kind})`);
	for (const problem of Balancer?.Problems ?? []) lines.push(`balancer  ${problem}`);
	for (const route of Balancer?.Routes ?? []) lines.push(...formatRouteLines(route));

	if (status.HaproxyProblem !== undefined) lines.push(`problem   ${status.HaproxyProblem}`);
	if (status.Problem !== undefined) lines.push(`problem   ${status.Problem}`);

	return `${[...lines, ...formatHaproxyStatus(Haproxy)].map(oneLine).join("\n")}\n`;
}

/** Returns a template's summary line, followed by indented lines for its missing data and its error. */
function formatTemplateLines(template: TemplateStatus): readonly string[] {
	const name = template.Destination === "" ? template.Name : `${template.Name} -> ${template.Destination}`;
	const details = [`written ${template.Rendered} times`];
	if (template.Refused > 0) details.push(`${template.Refused} rejected`);
	if (template.RolledBack > 0) details.push(`${template.RolledBack} rolled back`);
	if (template.Failed > 0) details.push(`${template.Failed} failed`);
	if (template.ChangedAt !== null) details.push(`last ${template.ChangedAt}`);

	const lines = [`${template.State.padEnd(8)}  ${name}  (${details.join(", ")})`];
	for (const wait of template.WaitsFor) lines.push(`          ${formatWaitLine(wait)}`);
	if (template.Error !== null) lines.push(`          ${template.Error}`);
	return lines;
}

/** Returns a route's summary line, followed by indented lines for its problems and warnings. */
function formatRouteLines({
	State,
	Address,
	Service,
	Ready,
	Total,
	Problems,
	Warnings = [],
}: RouteReport): readonly string[] {
	const lines = [`${State.padEnd(8)}  ${Address} -> ${Service}  (${Ready} of ${Total} instances)`];
	for (const problem of Problems) lines.push(`          ${problem}`);
	for (const warning of Warnings) lines.push(`          warning: ${warning}`);
	return lines;
}
