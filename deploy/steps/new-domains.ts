/** Keeps a site from giving up its old domain for one that visitors cannot open, because it has no certificate. */
import type { Host } from "../adapters/hosts.ts";
import { pollTicks } from "../context.ts";
import { formatSeconds } from "../output.ts";
import { type Container, isAmong } from "../plan/container.ts";
import { listReadings } from "../plan/readings.ts";
import { awaitBalancers } from "./balancers.ts";
import { RouteMembers } from "./members.ts";
import type { Run } from "./run-context.ts";
import { readStatus, statusPollMs, uncertifiedCauses } from "./status.ts";

type Hosts = readonly [Host, ...Host[]];

/**
 * Waits for the certificates of the project's new HTTPS addresses, if it loses a working address with the `obsolete`
 * containers. Returns a description of the failure if they do not come in time.
 */
export async function awaitNewCertificates(
	hosts: Hosts,
	obsolete: readonly Container[],
	run: Run,
): Promise<string | undefined> {
	const { dropped, added } = await compareAddresses(hosts, obsolete, run);
	if (dropped.length === 0 || added.length === 0) return undefined;

	for await (const elapsedMs of pollTicks(run, statusPollMs)) {
		const status = await readStatus(hosts[0], run);

		// An address that the status does not list yet has no certificate, as far as anybody knows.
		const lacksCertificate = (address: string) => {
			const route = status?.routes.find(({ Address }) => Address === address);
			if (route === undefined) return !status?.isTruncated;
			return uncertifiedCauses.includes(route.Cause);
		};
		const missing = added.filter(lacksCertificate).join(", ");
		if (missing === "") break;

		if (elapsedMs >= run.readyMs)
			return `${missing} has no certificate after ${formatSeconds(run.readyMs)} (-timeout), so it cannot replace ${dropped.join(", ")}; check its DNS record, or list both domains in the route`;

		run.output.showWaiting(`waiting for the certificate of ${missing}`);
		await run.checkContainers();
	}
	return undefined;
}

/** Returns whether an address is new, or is known to have had a certificate before the deployment. */
export function needsCertificate(address: string, { routes, statusBefore }: Run): boolean {
	if (!listReadings(routes.baseline.report).some(({ route }) => route === address)) return true;

	const before = statusBefore?.routes.find(({ Address }) => Address === address);
	return before !== undefined && before.downReason === undefined && !uncertifiedCauses.includes(before.Cause);
}

/** Returns the working addresses that the deployment drops, and the HTTPS addresses that it adds. */
async function compareAddresses(hosts: Hosts, obsolete: readonly Container[], run: Run) {
	const { baseline } = run.routes;
	const wasDown = (address: string) =>
		run.statusBefore?.routes.some(({ Address, downReason }) => Address === address && downReason !== undefined);
	const replaced = [...baseline.routes].flatMap(([address, { containers }]) =>
		containers.every((each) => isAmong(obsolete, each)) && !wasDown(address) ? address : [],
	);
	if (replaced.length === 0) return { dropped: [], added: [] };

	const members = await RouteMembers.read(hosts);
	const { readings } = await awaitBalancers(hosts[0].agent, members.services, run);
	const remaining = readings.flatMap((reading) => {
		const member = members.find(reading);
		return member === undefined || isAmong(obsolete, member.container) ? [] : reading.route;
	});

	// Only an HTTPS address is written without its scheme.
	const known = listReadings(baseline.report).map(({ route }) => route);
	const isNewDomain = (address: string) => !known.includes(address) && !address.includes("://");
	return {
		dropped: replaced.filter((address) => !remaining.includes(address)),
		added: [...new Set(remaining)].filter(isNewDomain),
	};
}
