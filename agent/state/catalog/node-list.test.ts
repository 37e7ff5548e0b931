import fc from "fast-check";
import { expect, it } from "vitest";
import { withoutPause } from "../../../lib/async/steps.ts";
import { StateStore } from "../index.ts";
import { checkContent, registration, serviceContent } from "../testing/records.ts";

const node = fc.constantFrom("n1", "N2", "m");
const change = fc.record({
	node,
	service: fc.option(fc.constantFrom("web", "db"), { nil: undefined }),
	status: fc.constantFrom("passing" as const, "critical" as const),
	isRemoved: fc.boolean(),
});

it("lists every node as it is after any changes", () => {
	fc.assert(
		fc.property(fc.array(change, { maxLength: 30 }), fc.integer({ min: 1, max: 4 }), (changes, readEvery) => {
			const store = new StateStore({ wakeSlices: () => {}, hashSecret: String });
			changes.forEach(({ node: name, service, status, isRemoved }, at) => {
				const ofService = service === undefined ? {} : { serviceId: service };
				if (isRemoved) store.deregister(at + 1, { node: name, ...ofService });
				else {
					const checks = [checkContent("c", { ...ofService, status })];
					const services = service === undefined ? {} : { service: serviceContent(service) };
					store.register(at + 1, registration(name, { ...services, checks }));
				}
				if (at % readEvery > 0) return;
				const expected = store.nodes().value.map((each) => store.nodeInfo(each.node).value);
				expect(withoutPause(store.allNodes()).value).toEqual(expected);
			});
		}),
	);
});

it("keeps a node that has not changed", () => {
	const store = new StateStore({ wakeSlices: () => {}, hashSecret: String });
	store.register(1, registration("n1"));
	store.register(2, registration("n2"));
	const [first, second] = withoutPause(store.allNodes()).value;
	store.register(3, registration("n2", { service: serviceContent("web") }));
	expect(withoutPause(store.allNodes()).value[0]).toBe(first);
	expect(withoutPause(store.allNodes()).value[1]).not.toBe(second);
});
