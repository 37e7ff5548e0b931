import { timelineChangesMax } from "../../../agent/state/timeline.ts";

const operationsMax = 64;

/**
 * Fills the agent's timeline, so that each new change must displace an old one. It keeps the changes of a day, and
 * would otherwise keep all those of the soak's year.
 */
export async function fillTimeline(token: string): Promise<void> {
	async function transact(operations: readonly object[]): Promise<void> {
		const request = { method: "PUT", headers: { "x-consul-token": token }, body: JSON.stringify(operations) };
		const response = await fetch("http://127.0.0.1:8500/v1/txn", request);
		const body = await response.text();
		if (!response.ok) throw new Error(`failed to fill the timeline: ${response.status} ${body}`);
	}

	const Node = { Node: "filler", Address: "127.0.0.1" };
	await transact([{ Node: { Verb: "set", Node } }]);
	for (let changes = 0; changes < timelineChangesMax; changes += 2 * operationsMax) {
		// No balancer serves this name.
		const services = Array.from({ length: operationsMax }, (_, at) => ({
			ID: `filler-${changes + at}`,
			Service: "haproxy",
		}));
		for (const Verb of ["set", "delete"])
			await transact(services.map((Service) => ({ Service: { Verb, Node: Node.Node, Service } })));
	}
	await transact([{ Node: { Verb: "delete", Node } }]);
}
