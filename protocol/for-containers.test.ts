import { expect, test } from "vitest";
import { readForContainers } from "./for-containers.ts";

const read = (names: string, gateway = "172.17.0.1") =>
	readForContainers({ DISCO_FOR_CONTAINERS: names, DISCO_GATEWAY: gateway });

test("containers reach only the APIs that the user has named", () => {
	expect(read("")).toBeUndefined();
	expect(read("dns")).toEqual({ gateway: "172.17.0.1", dns: true, http: false });
	expect(read("HTTP")).toEqual({ gateway: "172.17.0.1", dns: false, http: true });
	expect(() => read("dns,all")).toThrow("is unknown");
	expect(() => read("dns", "::")).toThrow("IPv4");
});
