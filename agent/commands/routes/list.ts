import type { Tool } from "../../../lib/api/index.ts";
import { balancersOf, certificateText, type MergedRoute, mergeRoutes } from "../../../lib/routes/index.ts";
import { showInvisible } from "../../../lib/text/index.ts";
import { type CommandIo, requireArguments, simpleCommand } from "../command.ts";
import { clientFlags, serverFlags, withClient } from "../input/client-flags.ts";
import { fittedColumns } from "../output/columns.ts";
import { formatFlags, jsonText, wantsJson } from "../output/format.ts";
import { explanationText, matchRoutes } from "./explain.ts";

const problemsCode = 2;

export const routesList = simpleCommand({
	usage: "[options] [URL]",
	about: `Print the routes of all balancers with their certificates and problems, or explain which route answers a URL. Exits with 2 if there
is a problem. The subcommands reserve and release decide who may use a host, and ca prints the authority for local names.`,
	examples: [
		"disco routes",
		"disco routes https://shop.example.com/cart",
		"disco routes reserve shop.example.com shop",
		"disco routes ca > disco-ca.pem",
	],
	flags: { ...formatFlags, datacenter: serverFlags.datacenter, ...clientFlags },
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 1, "at most one URL");
		const json = wantsJson(values.format);
		const balancers = balancersOf(await withClient(values, io, (client) => client.consumers.tools()));
		const routes = mergeRoutes(balancers);
		const isFine = reportBalancers(balancers, io);
		const [url] = rest;
		if (url !== undefined) {
			const match = matchRoutes(url, routes);
			io.stdout(json ? jsonText(match) : explanationText(match, Date.now()));
			return isFine && match.Route?.State === "ok" ? 0 : problemsCode;
		}
		if (json) io.stdout(jsonText(routes));
		else if (routes.length > 0) io.stdout(table(routes, io));
		else if (balancers.length > 0)
			io.stdout("No routes yet. Add one: docker run -d -e SERVICE_80_ROUTE=shop.example.com IMAGE\n");
		return isFine && routes.every(({ State }) => State === "ok") ? 0 : problemsCode;
	},
});

/** Prints what is wrong with the balancers themselves. Returns whether there are any, and all are ready. */
function reportBalancers(balancers: readonly Tool[], io: CommandIo): boolean {
	if (balancers.length === 0) {
		io.stderr(
			'No balancer has reported in the last 30 seconds, or the token may not read its agent. "disco-template balancer" starts one.\n',
		);
	}
	for (const { Host, Ready, Summary, RoutesLeftOut = 0 } of balancers) {
		if (!Ready) io.stderr(`${showInvisible(`The balancer on ${Host} is not ready: ${Summary}`)}\n`);
		if (RoutesLeftOut > 0) {
			io.stderr(
				`The balancer on ${showInvisible(Host)} has ${RoutesLeftOut} more routes; "disco-template status" lists all.\n`,
			);
		}
	}
	return balancers.length > 0 && balancers.every(({ Ready }) => Ready);
}

function table(routes: readonly MergedRoute[], { columns: width }: CommandIo): string {
	const nowMs = Date.now();
	const rows = routes.map((route) => {
		const [problem = "", ...more] = route.Problems;
		return [
			route.Address || "(no address)",
			route.Service,
			route.State === "refused" ? "refused" : `${route.Ready}/${route.Total}`,
			certificateText(route, nowMs) || "-",
			String(route.Traffic.RequestsPerSecond),
			more.length === 0 ? problem : `${problem} (and ${more.length} more)`,
		].map(showInvisible);
	});
	const titles = ["ROUTE", "SERVICE", "INSTANCES", "CERTIFICATE", "REQ/S", "PROBLEM"];
	return fittedColumns([titles, ...rows], { width, expendable: ["REQ/S"] });
}
