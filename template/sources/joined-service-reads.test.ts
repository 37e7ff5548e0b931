import { expect, it } from "vitest";
import { type Client, HttpStatusError } from "../../client/index.ts";
import { FakeClock, settle } from "../../lib/env/testing/index.ts";
import type { ServiceEntry } from "../../protocol/api/index.ts";
import { joinServiceReads } from "./joined-service-reads.ts";

type Service = Client["health"]["service"];
type Services = Client["health"]["services"];

/** A fake disco agent, or a Consul agent, which does not support the combined request. */
function world(isConsul = false) {
	const requests: string[] = [];
	const clock = new FakeClock();
	const headers = { knownLeader: true, lastContactMs: 5 };
	const instancesOf = (name: string) => [{ Service: { Service: name } } as ServiceEntry];

	const service: Service = async (name, options) => {
		requests.push(name);
		return { ...headers, value: instancesOf(name), index: options?.index ?? Number(name) };
	};

	const services: Services = async (names, { passing, datacenter } = {}) => {
		requests.push(`${names.length} ${passing} ${datacenter}`);
		if (isConsul) throw new HttpStatusError(404, "Invalid URL path", "not found");
		const value = names.map((name) => ({
			Service: name,
			Index: Number(name),
			Instances: instancesOf(name),
			...(name === "7" ? { Filtered: true as const } : {}),
		}));
		return { ...headers, filteredByAcls: true, index: 0, value };
	};

	const read = joinServiceReads({ health: { service, services } } as unknown as Client, clock);
	const readAll = async (count: number, options: Parameters<Service>[1]) => {
		const responses = Promise.all(Array.from({ length: count }, (_, name) => read(String(name), options)));
		await settle();
		await clock.advanceAsync(0);
		return responses;
	};

	return { requests, readAll };
}

it("returns the same results with few requests", async () => {
	const [disco, consul] = [world(), world(true)];
	const responses = await disco.readAll(40, { passing: true });
	expect(disco.requests).toEqual(["32 true undefined", "8 true undefined"]);
	const expected = await consul.readAll(40, { passing: true });
	expect(responses).toEqual(expected.map((each, at) => (at === 7 ? { ...each, filteredByAcls: true } : each)));
});

it("reads each service alone from an agent that refuses the common request", async () => {
	const { requests, readAll } = world(true);
	await readAll(10, {});
	await readAll(10, {});
	expect(requests).toHaveLength(21);
});

it("reads datacenters together, but not blocking queries and unusual ones", async () => {
	const { requests, readAll } = world();
	await readAll(4, { datacenter: "dc2" });
	for (const options of [{ index: 5 }, { tags: ["a"] }, { near: "_agent" }]) await readAll(4, options);
	expect(requests).toEqual(["4 false dc2", ...Array<string[]>(3).fill(["0", "1", "2", "3"]).flat()]);
});
