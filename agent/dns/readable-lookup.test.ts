import { beforeEach, expect, it } from "vitest";
import { FakeClock, fakeRandom } from "../../lib/env/testing/index.ts";
import { silentLogger } from "../../lib/log/index.ts";
import { createReadableLookup, type ReadableLookup } from "./readable-lookup.ts";
import { defaultDnsConfig } from "./testing/default-config.ts";
import { createTestCatalog, type TestCatalog } from "./testing/test-catalog.ts";

let catalog: TestCatalog;
let lookUp: ReadableLookup;

beforeEach(() => {
	catalog = createTestCatalog();
	catalog.node("n1", "10.0.0.2");
	catalog.service("n1", { id: "web-1", service: "web", port: 8001 });
	lookUp = createReadableLookup({
		endpoints: catalog.endpoints,
		options: () => defaultDnsConfig,
		datacenter: "dc1",
		token: () => "agent's",
		clock: new FakeClock(1_700_000_000_000),
		random: fakeRandom(1),
		logger: silentLogger,
	});
});

it.each(["web.service", "web.service.dc1.consul", "web.service.consul."])("looks up %s", async (name) => {
	expect(await lookUp(name, "SRV", "t")).toMatchObject({
		Code: "NOERROR",
		Type: "SRV",
		UDPAnswerLimit: 3,
		Answers: [{ TTL: 0, Type: "SRV", Data: "1 1 8001 n1.node.dc1.consul." }],
		Additional: [{ Name: "n1.node.dc1.consul", Type: "A", Data: "10.0.0.2" }],
	});
	expect(catalog.lookups.map(({ token }) => token)).toEqual(["t"]);
});

it("answers NXDOMAIN for unknown names, and looks up nothing outside the domain", async () => {
	expect(await lookUp("none.service", "A", "")).toMatchObject({ Code: "NXDOMAIN", Answers: [] });
	expect(await lookUp("example.com", "A", "")).toMatchObject({ Name: "example.com.consul", Code: "NXDOMAIN" });
});
