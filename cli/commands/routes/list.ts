import { existsSync, readFileSync, statSync } from "node:fs";
import { type Client, isHttpStatus } from "../../../client/index.ts";
import { fittedColumns, oneLine } from "../../../lib/terminal/columns.ts";
import { showInvisible } from "../../../lib/text/index.ts";
import { balancerCodes, type Domain, type Problem } from "../../../protocol/api/index.ts";
import { reportedDomains } from "../../../protocol/routes/domain-states.ts";
import { certificateText, type MergedRoute, mergeRoutes } from "../../../protocol/routes/index.ts";
import { edgeBalancerDir, type LocalRoutes, localRoutesFile } from "../../../protocol/routes/local-routes.ts";
import { readStatus } from "../../../status/client/read-status.ts";
import { hasLeader } from "../../../status/conclusions.ts";
import { type CommandIo, requireArguments, simpleCommand } from "../../command.ts";
import { clientFlags, serverFlags, withClient } from "../../input/client-flags.ts";
import { formatFlags, jsonText, wantsJson } from "../../output/format.ts";
import { formatDomains, hasDomainProblem, readDomains } from "./domains.ts";
import { formatRouteMatch, matchDomain, matchRoutes, type RouteMatch } from "./explain.ts";

const problemsExitCode = 2;
const localRoutesAgeMsMax = 10_000;

export const routesList = simpleCommand({
	usage: "[options] [URL]",
	about: `Print the routes of all balancers with their certificates, problems and warnings, or explain which route matches a URL. Exits with 2
if there is a problem. Use add and remove to manage domains and hosts outside Docker, options to define option sets, import to read
Traefik's files, reserve and release to decide who may use a host, and ca to print the CA for local names. Use log to see why requests
failed, ban, unban and bans to keep clients out, and move to point a database's internal name at another instance.`,
	examples: [
		"disco routes",
		"disco routes https://shop.example.com/cart",
		"disco routes add nas.example.com https://192.168.1.20:5001",
		"disco routes log shop.example.com",
		"disco routes options set home allow=lan",
		"disco routes reserve shop.example.com shop",
		"disco routes ca > disco-ca.pem",
	],
	flags: { ...formatFlags, datacenter: serverFlags.datacenter, ...clientFlags },
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 1, "at most one URL");
		const json = wantsJson(values.format);

		const { routes, domains, problems, balancers } = await withClient(values, io, readRoutes).catch(readLocalRoutes);
		printBalancerProblems({ problems, balancers }, io);
		const isHealthy = balancers.length > 0 && problems.length === 0;

		const [url] = rest;
		const domain = url === undefined ? undefined : matchDomain(url, domains);
		if (domain !== undefined) {
			const match = { URL: url, Route: null, Redirected: false, Others: [], Domain: domain };
			io.stdout(json ? jsonText(match) : formatDomains([domain], io.columns));
			return isHealthy && domain.State === "ok" ? 0 : problemsExitCode;
		}

		if (url !== undefined) {
			const match = await checkFirewall(matchRoutes(url, routes), io);
			if (json) io.stdout(jsonText(match));
			// While a balancer is missing or unhealthy, the route may exist without being reported, so do not claim that
			// there is none.
			else if (match.Route === null && !isHealthy) io.stdout(`Cannot determine which route serves ${oneLine(url)}.\n`);
			else io.stdout(formatRouteMatch(match, Date.now()));
			return isHealthy && match.Route?.State === "ok" ? 0 : problemsExitCode;
		}

		if (json) io.stdout(jsonText(routes));
		else if (routes.length > 0) io.stdout(formatRoutes(routes, io) + formatWarnings(routes));
		else if (isHealthy) io.stdout("No routes yet. Add one: docker run -d -e SERVICE_80_ROUTE=shop.example.com IMAGE\n");
		if (!json && domains.length > 0) io.stdout(`\n${formatDomains(domains, io.columns)}`);

		return isHealthy && routes.every(({ State }) => State === "ok") && !domains.some(hasDomainProblem)
			? 0
			: problemsExitCode;
	},
});

/** Prints the reasons why routes may be missing from the output or broken. */
function printBalancerProblems(
	{ problems, balancers }: Pick<RoutesState, "problems" | "balancers">,
	io: CommandIo,
): void {
	for (const problem of problems) io.stderr(problem);

	for (const { Host, RoutesLeftOut = 0 } of balancers) {
		if (RoutesLeftOut > 0)
			io.stderr(
				`The balancer on ${oneLine(Host)} has ${RoutesLeftOut} more routes; run "disco-template status" to list them all.\n`,
			);
	}

	if (balancers.length === 0 && problems.length === 0)
		io.stderr(
			'No balancer is reporting, or the token lacks permission to read its agent. Run "disco-template balancer" to start a balancer.\n',
		);
}

/** If the matched route is a project's internal name, checks that no firewall keeps the containers from reaching it. */
async function checkFirewall(match: RouteMatch, { env }: CommandIo): Promise<RouteMatch> {
	if (match.Route?.Project === undefined) return match;
	const { withFirewallCheck } = await import("./firewall-check.ts");
	return { ...match, Route: await withFirewallCheck(match.Route, env) };
}

interface RoutesState {
	readonly routes: readonly MergedRoute[];
	readonly domains: readonly Domain[];
	readonly balancers: readonly { readonly Host: string; readonly RoutesLeftOut?: number }[];
	/** Formatted explanations of why routes may be missing or broken. */
	readonly problems: readonly string[];
}

async function readRoutes(client: Client): Promise<RoutesState> {
	const status = await readStatus(client, { routes: true }).catch((error: unknown) => {
		// Consul has no status, and no balancer reports to it.
		if (isHttpStatus(error, 404)) return undefined;
		throw error;
	});
	const { Routes: routes = [], Balancers: balancers = [], Problems: allProblems = [] } = status ?? {};

	// Report only the problems that affect the list of routes: those of the balancers, a missing leader (then only the
	// queried agent's balancers are known), and a limited token if it may be the reason for an empty list.
	const codes = [...balancerCodes, "no-leader", ...(routes.length === 0 ? ["token-limited"] : [])];
	const problems = allProblems.filter(({ Code }) => codes.includes(Code)).map(formatProblem);

	// Only the leader can list all domains, and a limited agent cannot. The status still has those that do not work.
	const reported = [...reportedDomains([{ Domains: { Index: 0, Groups: status?.Domains ?? [] } }]).values()];
	const domains = status === undefined || !hasLeader(status) ? reported : ((await readDomains(client)) ?? reported);
	return { routes, domains, balancers, problems };
}

/**
 * Handles an error from the agent by falling back to a local file. The balancer in this disco-edge container writes its
 * routes to that file while the cluster has no quorum. Rethrows the error if the file is missing or outdated.
 */
function readLocalRoutes(error: unknown): RoutesState {
	const path = `${edgeBalancerDir}/${localRoutesFile}`;
	if (!existsSync(path) || Date.now() - statSync(path).mtimeMs > localRoutesAgeMsMax) throw error;

	const report = JSON.parse(readFileSync(path, "utf8")) as LocalRoutes;
	return {
		routes: mergeRoutes([report]),
		domains: [],
		balancers: [report],
		problems: report.Causes.map(formatProblem),
	};
}

function formatProblem({ Text: text, Advice: advice = "" }: Pick<Problem, "Text" | "Advice">): string {
	const steps = advice === "" ? [] : advice.split("\n").map((line) => `    ${oneLine(line)}\n`);
	return `${oneLine(`${text.charAt(0).toUpperCase()}${text.slice(1)}`)}\n${steps.join("")}`;
}

/**
 * Formats one line per warning. Warnings go below the table, because they are long and do not affect a route's state.
 */
function formatWarnings(routes: readonly MergedRoute[]): string {
	const lines = routes.flatMap(({ Address, Service, Warnings = [] }) =>
		Warnings.map((warning) => `Warning: ${oneLine(`${Address || Service}: ${warning}`)}\n`),
	);
	return lines.length === 0 ? "" : `\n${lines.join("")}`;
}

function formatRoutes(routes: readonly MergedRoute[], { columns: width }: CommandIo): string {
	const nowMs = Date.now();
	const rows = routes.map((route) => {
		const [problem = "", ...more] = route.Problems;
		return [
			route.Address || "(no address)",
			route.Service,
			route.State === "refused" ? "refused" : `${route.Ready}/${route.Total}`,
			certificateText(route, nowMs) || "-",
			String(route.Traffic.RequestsPerSecond),
			String(route.Traffic.ErrorsPerSecond),
			route.Traffic.MeanMs === undefined ? "-" : `${route.Traffic.MeanMs} ms`,
			more.length === 0 ? problem : `${problem} (and ${more.length} more)`,
		].map(showInvisible);
	});

	const titles = ["ROUTE", "SERVICE", "INSTANCES", "CERTIFICATE", "REQ/S", "ERR/S", "MEAN", "PROBLEM"];
	return fittedColumns([titles, ...rows], { width, expendable: ["MEAN", "ERR/S", "REQ/S"] });
}
