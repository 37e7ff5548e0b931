import fc from "fast-check";
import { expect, it } from "vitest";
import { withoutPause } from "../../../lib/async/steps.ts";
import { compareUtf8 } from "../../../lib/json/index.ts";
import { StateStore } from "../index.ts";
import { checkContent, registration, serviceContent } from "../testing/records.ts";

const name = fc.constantFrom("web", "Web", "api", "db");
const node = fc.constantFrom("n1", "n2");
const change = fc.oneof(
	fc.record({
		node,
		id: fc.constantFrom("1", "2"),
		name,
		status: fc.constantFrom("passing" as const, "critical" as const),
	}),
	fc.record({ node, id: fc.constantFrom("1", "2", undefined) }),
);

it("lists every service as it is after any changes", () => {
	fc.assert(
		fc.property(fc.array(change, { maxLength: 30 }), fc.integer({ min: 1, max: 4 }), (changes, readEvery) => {
			const store = new StateStore({ wakeSlices: () => {}, hashSecret: String });
			changes.forEach((each, at) => {
				if ("name" in each) {
					const checks = [checkContent(`c${each.id}`, { serviceId: each.id, status: each.status })];
					const service = serviceContent(each.name, { id: each.id, tags: [each.status] });
					store.register(at + 1, registration(each.node, { service, checks }));
				} else if (each.id === undefined) store.deregister(at + 1, { node: each.node });
				else store.deregister(at + 1, { node: each.node, serviceId: each.id });

				if (at % readEvery > 0) return;
				const instances = ["web", "api", "db"].flatMap(
					(service) => withoutPause(store.serviceInstances(service)).value,
				);
				const names = [...new Set(instances.map(({ service }) => service.service))].sort(compareUtf8);
				const tagsOf = (name: string) =>
					instances.flatMap(({ service }) => (service.service === name ? (service.tags ?? []) : []));

				expect(withoutPause(store.services()).value).toEqual(
					names.map((service) => [service, [...new Set(tagsOf(service))]]),
				);

				const expected = withoutPause(store.services()).value.map(([service]) =>
					withoutPause(store.serviceInstances(service)).value.filter((one) => one.service.service === service),
				);
				expect(withoutPause(store.allServices()).value).toEqual(expected);
			});
		}),
	);
});

it("keeps the list of a service that has not changed", () => {
	const store = new StateStore({ wakeSlices: () => {}, hashSecret: String });
	store.register(1, registration("n1", { service: serviceContent("api") }));
	store.register(2, registration("n2", { service: serviceContent("web") }));
	const [api, web] = withoutPause(store.allServices()).value;
	store.register(3, registration("n2", { service: serviceContent("web", { port: 80 }) }));
	expect(withoutPause(store.allServices()).value[0]).toBe(api);
	expect(withoutPause(store.allServices()).value[1]).not.toBe(web);
});
