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
