import { Resolver } from "node:dns/promises";
import { expect, it, vi } from "vitest";
import type { JsonObject } from "../../../lib/json/json-object.ts";
import { silentLogger } from "../../../lib/log/index.ts";
import { nodeClock } from "../../../lib/node/index.ts";
import { scratchDir } from "../../../test/support/scratch.ts";
import { createDnsChallenges, type OrderingDependencies } from "./start.ts";

it("the DNS command gets the environment without the balancer's secrets", async () => {
	const variables = { RFC2136_NAMESERVER: "127.0.0.1", RFC2136_TSIG_KEY: "key", RFC2136_TSIG_SECRET: "c2VjcmV0" };
	for (const [name, value] of Object.entries({ ...variables, DISCO_ACME_EAB_HMAC: "hmac" })) vi.stubEnv(name, value);

	// The command removes a record without a zone, so no name server is asked.
	const leftBehind: JsonObject = { name: "_acme-challenge.example.com", value: "v".repeat(43) };
	const dir = scratchDir();
	const dependencies = {
		settings: { dnsProvider: "rfc2136", dnsCommand: `env >${dir.path("environment")}; true` },
		sharing: { records: { get: () => leftBehind, update: async () => {} } },
		runtime: { clock: nodeClock, log: silentLogger },
	};
	await createDnsChallenges(dependencies as unknown as OrderingDependencies, new Resolver()).records.sweep("key");

	const names = dir.read("environment").match(/^(?:RFC2136|DISCO_ACME)_\w+/gm);
	expect(names?.sort()).toEqual(["RFC2136_NAMESERVER", "RFC2136_TSIG_KEY"]);
});
