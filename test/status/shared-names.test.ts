// One service name in two Compose projects, from the registrator's mapping through a real agent to the status.
import { expect, test } from "vitest";
import { parseContainer } from "../../registrator/docker/container.ts";
import { createServiceSource } from "../../registrator/mapping/service-source.ts";
import { ComposeContainers } from "../../registrator/report/compose-containers.ts";
import { withContainerMark } from "../../registrator/sync/container-mark.ts";
import { inspectResponse } from "../../registrator/testing/containers.ts";
import { plainMapping } from "../../registrator/testing/mapping.ts";
import { startEmbeddedAgent } from "../support/embedded-agent.ts";

type Draft = readonly [project: string, environment: Readonly<Record<string, string>>];

/** Returns what a registrator announces about these containers. */
async function listContainers(drafts: readonly Draft[]) {
	const containers = new ComposeContainers();
	const plain = createServiceSource({ render: async () => "" }, { ...plainMapping, internal: true });
	const source = containers.wrapServiceSource(withContainerMark(plain, "n1"));

	const running = [];
	for (const [at, [project, environment]] of drafts.entries()) {
		const name = `${project}-db-${at}`;
		const labels = {
			"com.docker.compose.project": project,
			"com.docker.compose.service": "db",
			"com.docker.compose.oneoff": "False",
		};
		const container = parseContainer(inspectResponse({ name, labels, environment, exposed: ["5432/tcp"] }));
		const { services } = await source({ ...container, id: name }, undefined);
		expect(services).toHaveLength(1);
		running.push({ id: name, name, phase: "up" as const });
	}
	return containers.list(running);
}

const db = { SERVICE_5432_NAME: "db" };
const both = (prod: Draft[1], staging = prod): readonly Draft[] => [
	["prod", prod],
	["staging", staging],
];

test.each<[string, readonly Draft[], boolean]>([
	["the same file twice", both(db), true],
	[
		"the same tags in another order",
		both({ ...db, SERVICE_TAGS: "a,b" }, { SERVICE_NAME: "DB", SERVICE_TAGS: "b,a" }),
		true,
	],
	["the same domain", both({ ...db, SERVICE_5432_ROUTE: "shop.test" }), true],
	["replicas", [...both(db).slice(0, 1), ["prod", db]], false],
	["names from an image", both({}), false],
	["a tag each", both({ ...db, SERVICE_TAGS: "blue" }, { ...db, SERVICE_TAGS: "green" }), false],
	["a domain each", both({ ...db, SERVICE_5432_ROUTE: "a.test" }, { ...db, SERVICE_5432_ROUTE: "b.test" }), false],
	["an internal name", both({ ...db, SERVICE_5432_ROUTE: "tcp://db.internal:5432" }), false],
])("the registrator compares %s", async (_, drafts, isShared) => {
	const names = (await listContainers(drafts)).map(({ SharedNames }) => SharedNames);
	expect(names).toEqual(drafts.map(() => (isShared ? ["db"] : undefined)));
});

test("the status warns while both projects run", async () => {
	const { direct } = await startEmbeddedAgent();
	async function readProblems(drafts: readonly Draft[]) {
		const tool = { Name: "disco-registrator", ID: "1", Host: "n1", Version: "", StartedAt: new Date(0).toISOString() };
		const body = JSON.stringify({ ...tool, Ready: true, Files: [], Containers: await listContainers(drafts) });
		await direct.call({ method: "PUT", path: "/v1/disco/announce", body });
		return (await direct.status.verdict()).Problems.filter(({ Code }) => Code === "service-shared");
	}

	expect(await readProblems([...both(db), ["prod", db]])).toMatchObject([
		{ Severity: "warning", Subject: { Name: "db" }, Text: expect.stringContaining("prod and staging on n1") },
	]);
	expect(await readProblems([["prod", db]])).toEqual([]);
});
