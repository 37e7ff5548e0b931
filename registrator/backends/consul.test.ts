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

test.each([
	["draining until 2030-01-01T00:00:00.000Z", true],
	["draining until 2030-01-01T00:00:00.000Z, on request", false],
	["draining until the disk is replaced", false],
	["draining until 2030-01-01T00:00:00.000Z, says Ann", false],
	["draining until disco deploy has replaced it", true],
])("is the maintenance %j a drain that the registrator ends? %s", async (Notes, isOurs) => {
	const check = { CheckID: "_service_maintenance:web", Type: "maintenance", Notes };
	const ended: string[] = [];
	const agent = {
		checks: async () => ({ check }),
		instanceHealth: async () => ({ Checks: [check] }),
		serviceMaintenance: async (id: string) => void ended.push(id),
	};
	const { conditions } = createConsulBackend({ agent } as unknown as Client);

	await conditions?.write({ ...toRegistryEntry(registration("web", 80)), id: "web" }, { drain: "ended" });
	const expected = isOurs ? ["web"] : [];
	expect([[...((await conditions?.draining()) ?? [])], ended]).toEqual([expected, expected]);
});

test("a pause adds and removes only a check of its own, which is not called a HEALTHCHECK", async () => {
	const [bodies, removed]: [unknown[], string[]] = [[], []];
	const agent = {
		registerService: async (body: unknown) => void bodies.push(body),
		deregisterCheck: async (id: string) => void removed.push(id),
	};
	const backend = createConsulBackend({ agent } as unknown as Client, { isLongRunning: true });
	const service = { ...registration("web", 80), id: "web", check: { TTL: "1m" } };

	await backend.register(service);
	await backend.register({ ...service, health: { status: "critical", output: "paused", isOnlyPause: true } });
	await backend.register(service);
	expect(removed).toEqual(["docker:web"]);
	expect(bodies[1]).toMatchObject({
		Checks: [{ CheckID: "service:web" }, { Name: "State of the container", Notes: "paused" }],
	});
});

const changes = {
	name: "other",
	tags: ["a"],
	meta: { a: "b" },
	address: "10.0.0.1",
	port: 81,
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

test.each([
	["10.0.0.1", false],
	// The agent itself copies an IPv6 address into the tagged addresses.
	["fd00::1", true],
])("is a service at %s up to date with the tagged address fd00::1? %s", async (address, isCurrent) => {
	const wanted = { ...registration("web", 80), address };
	const stored = {
		...{
			ID: wanted.id,
			Service: wanted.name,
			Tags: wanted.tags,
			Meta: wanted.meta,
			Address: address,
			Port: wanted.port,
		},
		TaggedAddresses: { lan_ipv6: { Address: "fd00::1", Port: 80 } },
	};
	const backend = createConsulBackend({ agent: { services: async () => ({ stored }) } } as unknown as Client);

	const [listed] = await backend.list();
	expect(listed?.fingerprint === backend.toRegistryEntry(wanted).fingerprint).toBe(isCurrent);
});
