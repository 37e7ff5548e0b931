import { type Domain, type DomainGroup, domainStates } from "../api/domains.ts";
import type { Tool } from "../api/index.ts";
import type { DomainRecord } from "./domains.ts";

type Balancer = Pick<Tool, "Host" | "Ready" | "Domains">;
type Condition = Pick<Domain, "State" | "Problem">;

/** Sorts the worst states first. */
export function compareDomainStates(a: Condition, b: Condition): number {
	return domainStates.indexOf(a.State) - domainStates.indexOf(b.State);
}

/** Puts domains with the same service, state and problem into one group, and keeps their order. */
export function groupDomains(domains: Iterable<Domain>): readonly DomainGroup[] {
	const groups = new Map<string, DomainGroup & { readonly Names: string[] }>();
	for (const { Name, Service, State, Problem } of domains) {
		const key = `${Service}/${State}/${Problem}`;
		const group = groups.get(key) ?? { Service, State, Problem, Names: [] };
		groups.set(key, group);
		group.Names.push(Name);
	}
	return [...groups.values()];
}

/** Returns the domains that a balancer reports as not working, each with the worst state that any of them reports. */
export function reportedDomains(balancers: readonly Pick<Balancer, "Domains">[]): ReadonlyMap<string, Domain> {
	const groups = balancers.flatMap(({ Domains }) => Domains?.Groups ?? []).sort(compareDomainStates);

	const domains = new Map<string, Domain>();
	for (const { Names, ...group } of groups) {
		for (const Name of Names) {
			const key = `${group.Service}/${Name}`;
			if (!domains.has(key)) domains.set(key, { Name, ...group });
		}
	}
	return domains;
}

/** Returns the state of each domain. It is `ok` only if every balancer has read the domain, and reports no problem. */
export function describeDomains(records: readonly DomainRecord[], balancers: readonly Balancer[]): readonly Domain[] {
	const reported = reportedDomains(balancers);
	return records.map(
		({ host, service, createIndex }) =>
			reported.get(`${service}/${host}`) ?? {
				Name: host,
				Service: service,
				...judgeUnreported(createIndex, balancers),
			},
	);
}

function judgeUnreported(createIndex: number, balancers: readonly Balancer[]): Condition {
	if (balancers.length === 0) return { State: "unknown", Problem: "no balancer is reporting" };

	const behind = balancers.find(({ Domains }) => (Domains?.Index ?? 0) < createIndex);
	if (behind?.Ready === false) return { State: "unknown", Problem: `the balancer on ${behind.Host} is not ready` };
	if (behind !== undefined) {
		const advice = "if this persists, upgrade all machines, and let its token read disco/routes/";
		return { State: "pending", Problem: `the balancer on ${behind.Host} has not loaded it yet; ${advice}` };
	}

	if (balancers.some(({ Domains }) => Domains?.IsTruncated))
		return { State: "unknown", Problem: "too many domains have a problem for the balancers to report them all" };
	return { State: "ok", Problem: "" };
}
