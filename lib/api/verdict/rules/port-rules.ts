import { publishOption } from "../../../net/port-zero.ts";
import type { Facts } from "../facts.ts";
import { about, type Finding, warning } from "../finding.ts";

/**
 * Reports services that are registered with port 0, and that no balancer reaches through the mTLS link either. The
 * registrator has already left out the containers that may be meant to run like this.
 */
export function findUnpublishedPorts({ summaries = [], balancers, routes }: Facts): readonly Finding[] {
	// A forward auth service needs neither a route nor a published port. Only a balancer knows these services, so a
	// machine is not reported until its balancer has listed them.
	const informed = balancers.filter(({ Ready, AuthServices }) => Ready && AuthServices !== undefined);
	const authServices = informed.flatMap(({ AuthServices = [] }) => AuthServices);
	const usedServices = new Set(
		[...authServices, ...routes.map(({ Service }) => Service)].map((name) => name.toLowerCase()),
	);

	return summaries.flatMap(({ Name, HasRoutes, Unpublished }) => {
		if (Unpublished === undefined || HasRoutes || usedServices.has(Name.toLowerCase())) return [];

		const ports = Unpublished.filter(({ Node }) => informed.some((balancer) => balancer.Node === Node));
		const [first] = ports;
		if (first === undefined) return [];

		const options = ports.map(({ Node, Address, Port }) => `${publishOption(Address, String(Port))} on ${Node}`);
		return warning(
			"port-unpublished",
			`service ${Name} is registered with port 0, so DNS and templates cannot lead to it: its port ${first.Port} is not published`,
			`recreate its container with ${options.join(", ")}; if no program looks the service up, add --expose ${first.Port} instead`,
			about("service", Name),
		);
	});
}
