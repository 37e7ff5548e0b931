import type { Domain, DomainsReport } from "../../protocol/api/index.ts";
import { compareDomainStates, groupDomains } from "../../protocol/routes/domain-states.ts";
import type { Snapshot } from "../proxy/snapshot.ts";
import { certificateStatus, type Observations } from "./report.ts";

type Observed = Pick<Observations, "driver" | "isBehindTlsProxy" | "nowMs">;

/** The part of an announcement that the domains may take. The rest is left to the routes. */
const bytesMax = 120_000;
/** The size of a group in JSON, without its texts and names. */
const groupBytes = 60;

/** Returns the domains that do not work, worst first, or undefined if no service has a domain. */
export function domainsReport(
	snapshot: Pick<Snapshot, "domains" | "certificates">,
	observed: Observed,
): DomainsReport | undefined {
	const { served, unserved, index } = snapshot.domains;
	if (index === 0) return undefined;

	const failing: Domain[] = unserved.map(({ host, service, state, problem }) => ({
		Name: host,
		Service: service,
		State: state,
		Problem: problem,
	}));

	for (const { host, service, origin } of served) {
		const address = { scheme: origin.hasHttps ? "https" : "http", host } as const;
		const { problem, isUnusable } = certificateStatus({ address }, snapshot, observed);
		if (problem === undefined) continue;

		// An expired certificate stays in the list, so only a domain that has never had one is pending.
		const failingState = isUnusable ? "down" : "degraded";
		const State = snapshot.certificates.certificates.has(host) ? failingState : "pending";
		failing.push({ Name: host, Service: service, State, Problem: problem });
	}

	const fitting = takeFitting(failing.sort(compareDomainStates));
	return { Index: index, Groups: groupDomains(fitting), ...(fitting.length < failing.length && { IsTruncated: true }) };
}

function takeFitting(domains: readonly Domain[]): readonly Domain[] {
	const groups = new Set<string>();
	let bytes = 0;

	for (const [at, { Name, Service, State, Problem }] of domains.entries()) {
		const group = Service + State + Problem;
		bytes += Name.length + 3 + (groups.has(group) ? 0 : groupBytes + Buffer.byteLength(JSON.stringify(group)));
		groups.add(group);
		if (bytes > bytesMax) return domains.slice(0, at);
	}
	return domains;
}
