import { expect, test } from "vitest";
import type { Client } from "../../client/index.ts";
import { registration, toRegistryEntry } from "../reconcile/testing/registrations.ts";
import { createConsulBackend } from "./consul.ts";

test.each([
	[{ "service:host:old:80": { Status: "passing" } }, "passing"],
	[{ "service:host:old:80:1": { Status: "critical" } }, "critical"],
	[{}, undefined],
])("the check of a renamed container starts with the status in %j", async (checks, expected) => {
	const statuses: unknown[] = [];
	const agent = {
		checks: async () => checks,
		registerService: async ({ Check }: { Check: { Status?: string } }) => void statuses.push(Check.Status),
	};
	const backend = createConsulBackend({ agent } as unknown as Client);
	const service = { ...registration("new", 80), check: { TTL: "1m" } };

	await backend.register(service, toRegistryEntry(registration("old", 80)));
	await backend.register(service);
	expect(statuses).toEqual([expected, undefined]);
});

const changes = {
	name: "other",
	tags: ["a"],
	meta: { a: "b" },
	address: "10.0.0.1",
	port: 81,
	ipv6: { address: "fd00::1", port: 80 },
	tagOverride: true,
} as const;

test.each(Object.entries(changes))("a service differs from its registration if its %s changes", async (key, value) => {
	const services: Record<string, unknown> = {};
	const agent = {
		services: async () => services,
		async registerService(body: { ID: string; Name: string }) {
			services[body.ID] = { ...body, Service: body.Name };
		},
	};
	const backend = createConsulBackend({ agent } as unknown as Client);
	const changed = { ...registration("web", 80), [key]: value };

	await backend.register(changed);
	expect(await backend.list()).toEqual([backend.toRegistryEntry(changed)]);
	expect(await backend.list()).not.toEqual([backend.toRegistryEntry(registration("web", 80))]);
});
