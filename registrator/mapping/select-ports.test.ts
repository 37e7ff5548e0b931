import { expect, it } from "vitest";
import { parseContainer } from "../docker/container.ts";
import { type ContainerDraft, inspectResponse } from "../testing/containers.ts";
import { plainMapping } from "../testing/mapping.ts";
import { servicesFromContainer } from "./services-from-container.ts";

function map(draft: ContainerDraft) {
	const environment = { SERVICE_5000_NAME: "api", ...draft.environment };
	const container = parseContainer(inspectResponse({ ...draft, environment }));
	return servicesFromContainer(container, undefined, "", { ...plainMapping, internal: true });
}

it("checks each port that only a setting names, and no exposed one", () => {
	const { services } = map({ exposed: ["5000/tcp"], environment: { SERVICE_5432_NAME: "db" } });

	expect(services.map(({ name, check }) => [name, check])).toEqual([
		["api", undefined],
		["db", { TCP: expect.stringMatching(/:5432$/), Interval: "10s" }],
	]);
});

it.each([
	[{ SERVICE_CHECK_INTERVAL: "2s" }, { TCP: expect.any(String), Interval: "2s" }],
	[{ SERVICE_CHECK_HTTP: "off" }, { TCP: expect.any(String), Interval: "10s" }],
	[{ SERVICE_CHECK_GRPC: "true" }, { GRPC: expect.any(String), Interval: "10s" }],
	[{ SERVICE_5000_CHECK_TCP: "false" }, undefined],
	[{ SERVICE_5000_ROUTE: "api.test" }, undefined],
])("with %j, a port that is not exposed has the check %j", (environment, check) => {
	const { services, warnings } = map({ environment });

	expect([services.map((service) => service.check), warnings]).toEqual([[check], []]);
});
