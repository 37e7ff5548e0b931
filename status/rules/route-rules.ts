import { groupBy } from "../../lib/collections/group-by.ts";
import { listWithMore } from "../../lib/text/lists.ts";
import { shellWord } from "../../lib/text/shell.ts";
import type { Domain } from "../../protocol/api/domains.ts";
import type { MergedRoute } from "../../protocol/api/routes.ts";
import { isCrashCode } from "../../protocol/api/tools.ts";
import { reportedDomains } from "../../protocol/routes/domain-states.ts";
import type { Facts } from "../facts.ts";
import { about, type Finding, failure, warning } from "../finding.ts";
import { certificateProblems } from "./machine-rules.ts";
import { isToolStarting } from "./tool-rules.ts";

/** The maximum number of services that a message lists. */
const namesMax = 5;

/** Rules about the routes that the balancers report, and about those that they should report. */
export const routeRules: readonly ((facts: Facts, nowMs: number) => readonly Finding[])[] = [
	findUnreportedRoutes,
	findRouteProblems,
	findDomainProblems,
	({ routes }, nowMs) => routes.flatMap((route) => findRouteCertificateProblems(route, nowMs)),
];

function findRouteProblems({ routes, balancers }: Facts, nowMs: number): readonly Finding[] {
	const servedAddresses = new Set(
		routes.flatMap(({ Address, State }) => (State === "ok" || State === "degraded" ? Address : [])),
	);

	// While a balancer is starting, it reports its routes as not loaded, even shortly after HAProxy has begun serving
	// them. Those routes are skipped, because the balancer's own problem already covers that period.
	const isStarting = balancers.some(
		(balancer) => isToolStarting(balancer, nowMs) && balancer.Problems?.some(({ Code }) => Code === "balancer-down"),
	);
	const failing = routes.filter(({ State, Cause }) => State !== "ok" && !(isStarting && Cause === "not-loaded"));
	return failing.map((route) => describeRouteProblem(route, servedAddresses.has(route.Address)));
}

/**
 * Warns once for each service whose domains have worked or were refused. It is no failure, because a customer can take
 * a domain elsewhere at any time.
 */
function findDomainProblems({ balancers }: Facts): readonly Finding[] {
	const withoutPending = balancers.map(({ Domains }) => ({
		...(Domains && { Domains: { ...Domains, Groups: Domains.Groups.filter(({ State }) => State !== "pending") } }),
	}));

	return [...groupBy(reportedDomains(withoutPending).values(), ({ Service }) => Service)].map(([service, domains]) => {
		const { Name, Problem } = domains[0] as Domain;
		const more = domains.length > 1 ? ` (and ${domains.length - 1} more)` : "";
		const text = `a domain of service ${service} has a problem: ${Name}: ${Problem}${more}`;
		const advice = `disco routes lists them; if a domain is no longer needed, run disco routes remove ${shellWord(Name)}`;
		return warning("domain-failing", text, advice, about("service", service));
	});
}

/** Describes a route's problem. `isServed` is true if this service or another one responds at the route's address. */
function describeRouteProblem(mergedRoute: MergedRoute, isServed: boolean): Finding {
	const { Address, Service, State, Problems, Cause } = mergedRoute;
	const [reason = "it is not working"] = Problems;
	const route = `${Address === "" ? "a route" : `route ${Address}`} of service ${Service}${formatProjectSuffix(mergedRoute)}`;
	const advice = `disco routes${Address === "" ? "" : ` ${shellWord(Address)}`}`;
	const details = buildRouteDetails(mergedRoute, reason);

	// In a blue-green setup, the host is reserved for one version while the other one waits. That is normal, so it is
	// only a warning as long as the address is being served.
	if (Cause === "reserved" && isServed)
		return warning("route-degraded", `${route} is not in use: ${reason}`, advice, details);
	if (Cause === "updating") return warning("route-updating", `${route} is updating: ${reason}`, advice, details);
	if (State === "refused") return failure("route-refused", `${route} is refused: ${reason}`, advice, details);
	if (State === "down") return failure("route-down", `${route} is down: ${reason}`, advice, details);

	// The route still responds. A failing check or a crash is already reported for the service or container, so in those
	// cases the route's problem is only a detail.
	const isReportedElsewhere = Cause === "check-failing" || isCrashCode(Cause);
	const finding = warning("route-degraded", `${route} has a problem: ${reason}`, advice, details);
	return isReportedElsewhere ? { ...finding, IsDetail: true } : finding;
}

/** Builds the structured fields of a route's problem. */
function buildRouteDetails(route: MergedRoute, reason: string) {
	const { Address, Service, Ready, Total, Cause, Since, IsHanging } = route;

	// `disco status` shows only the address and `Reason`. Several projects can use the same address, so `Reason` has to
	// say which project is meant.
	const projectSuffix = formatProjectSuffix(route);
	const ownerNote = projectSuffix === "" ? "" : ` (service ${Service}${projectSuffix})`;

	const hasNoInstances = Cause === "no-instance" && Total === 0;
	const hint = hasNoInstances ? `; if this is intentional, run disco routes remove ${shellWord(Address)}` : "";

	return {
		...about("route", Address),
		Reason: reason + ownerNote + hint,
		Instances: { Ready, Total },
		...(Since && { Since }),
		...(IsHanging && { IsHanging }),
	};
}

/** Returns " in project NAME", or an empty string if the route belongs to no Compose project. */
function formatProjectSuffix({ Project = "-" }: MergedRoute): string {
	return Project === "-" ? "" : ` in project ${Project}`;
}

/**
 * Reports expired certificates, and certificate files that expire soon. The balancer renews other certificates itself,
 * and reports any failure to do so.
 */
function findRouteCertificateProblems({ Address, State, Certificate }: MergedRoute, nowMs: number): readonly Finding[] {
	if (Certificate === undefined || State === "down" || State === "refused") return [];

	// The certificate may have expired since the balancer last reported.
	const notAfterMs = Date.parse(Certificate.NotAfter);
	const isExpired = notAfterMs <= nowMs;
	const isFile = Certificate.Source === "file";
	const needsEarlyWarning = isFile && State === "ok";
	if (!isExpired && !needsEarlyWarning) return [];

	const advice = isFile
		? "replace its file in the balancer's certificate directory"
		: `disco routes ${shellWord(Address)}`;
	const certificate = { source: `the certificate of ${Address}`, notBeforeMs: 0, notAfterMs };
	return certificateProblems(certificate, advice, nowMs).map((found) => ({ ...found, ...about("route", Address) }));
}

/** Finds services whose labels declare routes that no balancer reports. */
function findUnreportedRoutes(facts: Facts, nowMs: number): readonly Finding[] {
	const { summaries = [], balancers, routes, knowsAllTools, startedAgoMs } = facts;

	// A missing route proves nothing unless every balancer has reported all of its routes.
	if (!knowsAllTools || balancers.some(({ Ready, RoutesLeftOut = 0 }) => !Ready || RoutesLeftOut > 0)) return [];

	const reported = new Set(routes.map(({ Service }) => Service.toLowerCase()));
	const missing = summaries.filter(({ Name, HasRoutes }) => HasRoutes === true && !reported.has(Name.toLowerCase()));
	if (missing.length === 0) return [];

	const names = missing.map(({ Name }) => Name);
	const services = `${missing.length === 1 ? "service" : "services"} ${listWithMore(names, namesMax)}`;

	if (balancers.length > 0) {
		const advice = "if this persists, check the balancer's log, and make sure that its token can read these services";
		const isBalancerStarting = balancers.some((balancer) => isToolStarting(balancer, nowMs));
		return [
			warning(
				isBalancerStarting ? "starting" : "route-missing",
				`no balancer has read the routes of ${services} yet`,
				advice,
			),
		];
	}

	if (startedAgoMs < balancerStartMsMax)
		return [warning("starting", `no balancer has reported the routes of ${services} yet`, "try again in a moment")];

	return [
		failure(
			"balancer-missing",
			`no balancer is reporting, so the routes of ${services} are probably not being served`,
			'if a balancer should be running, its log says why it exited (docker logs disco). To start one, run "disco-template balancer"',
		),
	];
}

/** A balancer that starts together with its agent reports within this time. */
const balancerStartMsMax = 15_000;
