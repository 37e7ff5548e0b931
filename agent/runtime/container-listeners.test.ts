import { expect, test, vi } from "vitest";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { containerHttpAddresses } from "./container-listeners.ts";

const denying = { enabled: true, defaultPolicy: "deny" };

function addressesFor(apis: string, acl: object, address = "127.0.0.1") {
	vi.stubEnv("DISCO_FOR_CONTAINERS", apis);
	vi.stubEnv("DISCO_GATEWAY", "172.17.0.1");
	const config = { acl, http: { addresses: [address], port: 8500 } };
	return containerHttpAddresses({ config, clock: new FakeClock() } as never);
}

test("containers get the HTTP API only on request, behind a filter, and if ACLs deny by default", () => {
	expect(addressesFor("dns", denying)).toEqual([]);
	expect(addressesFor("http", denying)).toEqual([{ host: "172.17.0.1", port: 8500, admits: expect.any(Function) }]);

	expect(() => addressesFor("http", { ...denying, enabled: false })).toThrow("denies by default");
	expect(() => addressesFor("http", { ...denying, defaultPolicy: "allow" })).toThrow("denies by default");
	expect(() => addressesFor("http", denying, "0.0.0.0")).toThrow("for all clients");
});
