import { expect, test } from "vitest";
import { parseContainer } from "../docker/container.ts";
import { inspectResponse } from "../testing/containers.ts";
import { plainMapping } from "../testing/mapping.ts";
import { type Balancer, flagUnconnectedServices, listRunningBalancers } from "./balancers.ts";
import { servicesFromContainer } from "./services-from-container.ts";

function mapped(balancers: readonly Balancer[], internal = true) {
	const container = parseContainer(
		inspectResponse({
			networkMode: "shop_default",
			addresses: { shop_default: "172.18.0.2" },
			published: { "80/tcp": ["10.0.0.1:8080"] },
		}),
	);
	const result = servicesFromContainer(container, undefined, "", { ...plainMapping, internal });
	const { services, warnings } = flagUnconnectedServices(result, container, balancers);
	return { meta: services.map(({ meta }) => meta), warnings };
}

const onBridge = { name: "disco", networks: ["bridge"] };

test("a service in another network than the load balancer gets a warning with the command, and Meta", () => {
	expect(mapped([onBridge])).toEqual({
		meta: [{ disco_unconnected_network: "shop_default", disco_balancer: "disco" }],
		warnings: [expect.stringMatching(/run: docker network connect shop_default disco$/)],
	});
});

test.each([
	["no load balancer runs", [], true],
	["one of the load balancers is connected", [onBridge, { name: "second", networks: ["shop_default"] }], true],
	["the load balancer is in the host's network", [{ name: "disco", networks: ["host"] }], true],
	["the published port is registered", [onBridge], false],
])("nothing is reported if %s", (_, balancers, internal) => {
	expect(mapped(balancers, internal)).toEqual({ meta: [{}], warnings: [] });
});

test("only running containers with the label are load balancers", () => {
	const listed = { id: "1", running: true, exitCode: undefined, digest: "" };
	const listing = [
		{ ...listed, name: "web" },
		{ ...listed, name: "old", running: false, balancerNetworks: ["bridge"] },
		{ ...listed, name: "disco", balancerNetworks: ["bridge"] },
	];
	expect(listRunningBalancers(listing)).toEqual([onBridge]);
});
