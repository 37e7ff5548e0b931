import { expect, test } from "vitest";
import { parseContainer } from "../docker/container.ts";
import { createServiceSource } from "../mapping/service-source.ts";
import { inspectResponse } from "../testing/containers.ts";
import { plainMapping } from "../testing/mapping.ts";
import { Neighbourhood } from "./neighbours.ts";

const address = "traefik.http.middlewares.sso.forwardauth.address";
const wiki = {
	"traefik.http.routers.wiki.rule": "Host(`wiki.test`)",
	"traefik.http.routers.wiki.middlewares": "sso@docker",
};
const server = (project: string) => ({
	"traefik.http.routers.a.rule": `Host(\`${project}.test\`)`,
	"com.docker.compose.project": project,
	"com.docker.compose.service": "server",
	"com.docker.compose.container-number": "1",
});
const login = { ...server("auth"), [address]: "http://server/check" };

function setUp() {
	const neighbourhood = new Neighbourhood();
	const source = createServiceSource(
		{ render: async () => "" },
		{ ...plainMapping, internal: true, dialects: ["traefik"] },
	);
	const visit = async (name: string, labels: Record<string, string>) => {
		const container = { ...parseContainer(inspectResponse({ name, labels })), id: name };
		return (await source(container, undefined, [], neighbourhood)).services[0]?.meta;
	};
	return { neighbourhood, visit };
}

test("a route follows the middleware of another container", async () => {
	const { neighbourhood, visit } = setUp();
	expect(await visit("wiki", wiki)).toMatchObject({ route_use: "sso" });
	await visit("login", login);
	expect(neighbourhood.findOutdated()).toEqual(["wiki"]);
	expect(await visit("wiki", wiki)).toMatchObject({ route_forward_auth: "auth-server/check" });
	expect(neighbourhood.findOutdated()).toEqual([]);
	neighbourhood.forget(["login"]);
	expect(neighbourhood.findOutdated()).toEqual(["wiki"]);
	expect(await visit("wiki", wiki)).toMatchObject({ route_use: "sso" });
});

test.each<[string, Record<string, string>, object]>([
	["another definition", { [address]: "http://other/" }, { route_use: "sso" }],
	[
		"a disabled definition",
		{ [address]: "http://other/", "traefik.enable": "false" },
		{ route_forward_auth: "auth-server/check" },
	],
	["the name of the login service", server("shop"), { route_forward_auth: "server/check" }],
])("a third container with %s is not chosen", async (_, labels, wanted) => {
	const { visit } = setUp();
	await visit("third", labels);
	await visit("login", login);
	expect(await visit("wiki", wiki)).toMatchObject(wanted);
});

test("a container of another network does not replace a login service that has stopped", async () => {
	const { neighbourhood, visit } = setUp();
	const shop = parseContainer(
		inspectResponse({ labels: server("shop"), networkMode: "shop", addresses: { shop: "10.0.0.2" } }),
	);
	neighbourhood.visit(shop, () => ({ services: [{ name: "shop-server", innerPort: 80 }] }));
	expect(await visit("wiki", { ...wiki, [address]: "http://server/check" })).toMatchObject({
		route_forward_auth: "server/check",
	});
});
