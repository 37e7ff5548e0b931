import { once } from "node:events";
import { createServer, type RequestListener } from "node:http";
import { createServer as createHttpsServer } from "node:https";
import { hostname } from "node:os";
import { join, resolve } from "node:path";
import { Client, credentials } from "@grpc/grpc-js";
import { chromium, type Page } from "playwright-core";
import { afterAll, beforeAll, beforeEach, expect, it, onTestFinished } from "vitest";
import type { MergedRoute } from "../../protocol/api/index.ts";
import { writeCertificate } from "../routes/support.ts";
import { giteaUser, startGitea } from "../support/gitea.ts";
import { eventually, outcome, succeed } from "../support/programs.ts";
import { programPath } from "../support/tools.ts";
import { edgeMachine } from "./edge-machine.ts";
import { Recipe } from "./recipe.ts";
import { application, postgres, program } from "./recipe-images.ts";
import { addresses, type RecipeMachine, startRecipeMachine } from "./recipe-machine.ts";

// Follows the recipes that need a running disco-edge. They share one, which has a wildcard certificate from Pebble.

const edge = edgeMachine();
const stops: (() => unknown)[] = [];
let machine: RecipeMachine;
beforeAll(async () => {
	machine = await startRecipeMachine((stop) => stops.unshift(stop));
	const variables = Object.entries({
		...machine.variables,
		...machine.zoneVariables,
		DISCO_ACME_EMAIL: "me@example.com",
		DISCO_ACME_WILDCARDS: "example.com",
		DISCO_DNS_PROVIDER: "rfc2136",
	}).map(([name, value]) => `--env=${name}=${value}`);
	stops.unshift(() => edge.remove());
	await edge.start([], [...edge.socketOptions, `--volume=${machine.dir}:${machine.dir}:ro`, ...variables]);
	await eventually("disco-edge", () => edge.disco("routes"), 90_000);
});
afterAll(async () => {
	for (const stop of stops) await stop();
});

// The routes of the previous test would count as down for ten minutes.
beforeEach(() =>
	eventually("no route is left", async () => {
		const { stdout } = await outcome(...edge.command("docker", "exec", "disco", "disco", "routes", "-format=json"));
		const routes = JSON.parse(stdout) as readonly MergedRoute[];
		for (const { Address, Project } of routes)
			await edge.disco("routes", "remove", ...(Project ? ["-project", Project] : []), Address);
		return routes.length === 0;
	}),
);

async function openBrowser(): Promise<Page> {
	// Chromium cancels its connections when the machine gets a new address, which keeps happening for a few seconds after
	// a container starts.
	await eventually(
		"all addresses are assigned",
		async () => (await succeed("ip", ["addr", "show", "up", "tentative"])) === "",
	);
	const names = `MAP *.example.com ${addresses.machine}, MAP * ~NOTFOUND, EXCLUDE ${addresses.machine}`;
	const browser = await chromium.launch({
		executablePath: programPath("chromium-headless-shell"),
		args: [`--host-resolver-rules=${names}`, "--no-proxy-server"],
	});
	onTestFinished(() => browser.close());
	return browser.newPage({ ignoreHTTPSErrors: true });
}

/** Sends a message to the page's host and returns the reply. All calls for a page use the same WebSocket. */
function echoOverWebSocket(page: Page, message: string): Promise<string> {
	return page.evaluate(`new Promise((resolve, reject) => {
		const socket = (window.socket ??= new WebSocket("wss://" + location.host));
		socket.onopen = () => socket.send("${message}");
		socket.onmessage = ({ data }) => resolve(data);
		socket.onclose = () => reject(new Error("the WebSocket is closed"));
		if (socket.readyState === WebSocket.OPEN) socket.onopen();
		else if (socket.readyState !== WebSocket.CONNECTING) socket.onclose();
	})`);
}

it("hosts outside Docker get a domain, for the LAN only", async () => {
	const recipe = new Recipe("host-outside-docker.md", machine);
	const response: RequestListener = ({ headers }, response) => void response.end(`asked for ${headers.host}`);
	const nas = createHttpsServer(writeCertificate(recipe.dir, ["nas.lan"]), response).listen(5001, addresses.nas);
	const local = createServer(response).listen(3000, "127.0.0.1");

	onTestFinished(() => {
		for (const server of [nas, local]) server.close().closeAllConnections();
	});

	const check = recipe.block("bash", "Check it");
	await recipe.follow("Set it up");
	await recipe.shows(check, "asked for nas.example.com");
	await recipe.answers(`--interface ${addresses.stranger} https://nas.example.com`, 403);
	await recipe.follow("A program on the same machine");
	await recipe.shows("curl https://stats.example.com", "asked for stats.example.com");
	await recipe.follow("Change the route");
	await recipe.shows(check, "asked for nas.lan");
	await recipe.follow("Remove the route");
	await recipe.answers("http://nas.example.com", 404);
	await recipe.becomesHealthy();
});

it("a database admits its own project, and another one only when it is named", async () => {
	const images = { "postgres:17": postgres() };
	const recipe = new Recipe("database-on-another-machine.md", machine, images);
	const file = recipe.block("yaml", "Set it up");
	recipe.save(file);
	await recipe.follow("Set it up");
	expect(await recipe.run("docker compose config --services")).toBe("web\n");
	await recipe.follow("Set it up", 1);
	const check = recipe.block("bash", "Check it");
	expect(await recipe.shows(check)).toBe("42\n");
	await recipe.shows(recipe.block("bash", "What can go wrong"), "shop-db");

	const billing = new Recipe("database-on-another-machine.md", machine, images);
	billing.save(file.replace("name: shop", "name: billing").replace("  psql:", "  worker:"));
	billing.write(".env", await recipe.run("cat .env"));
	const ofWorker = check.replace("psql", "worker");
	expect((await billing.try(ofWorker)).stderr).toContain("closed the connection");
	recipe.addVariables("db", "Admit another project");
	await recipe.run("docker compose up -d db");
	expect(await billing.shows(ofWorker)).toBe("42\n");
	await recipe.deploy("web");
});

it("a rotated password works, and the previous one no longer does", async () => {
	const { environment, ...server } = postgres();
	const withSocket = { ...server, environment: { ...(environment as object), PGHOST: "/tmp" } };
	const recipe = new Recipe("rotate-a-password.md", machine, { "postgres:17": withSocket });
	recipe.write(".env", "ADMIN_PASSWORD=secret\n");
	recipe.write("login.env", "");
	recipe.save(recipe.block("yaml", "Set it up"));
	await recipe.run("docker compose up -d");
	await recipe.shows("docker compose exec -T db pg_isready -h 127.0.0.1");
	await recipe.follow("Set it up");
	await recipe.answers("https://shop.example.com", 200);

	const disco = `disco() { "${process.execPath}" "${resolve("dist/disco.js")}" "$@"; }`;
	const rotate = async () => {
		await recipe.run(`${disco}\n${recipe.block("bash", "Rotate")}`);
		return recipe.run(
			"docker inspect -f '{{range .Config.Env}}{{println .}}{{end}}' $(docker compose ps -q web) | grep ^PG",
		);
	};
	const query = (login: string, sql: string) =>
		recipe.try(`docker compose exec -T db env ${login.replaceAll("\n", " ")} psql -wAtc '${sql}'`);

	const first = await rotate();
	expect((await query(first, "create table orders ()")).exitCode).toBe(0);

	const second = await rotate();
	expect((await query(second, "select count(*) from orders")).stdout.trim()).toBe("0");
	expect((await query(first, "select 1")).stderr).toContain("authentication failed");
});

it("a canary gets a tenth of the requests, and then half of them, also after its restart", async () => {
	const recipe = new Recipe("canary.md", machine);
	recipe.save(recipe.block("yaml", "Set it up"));
	await recipe.follow("Set it up");
	await recipe.shows("curl https://shop.example.com", "shop:2");
	await recipe.shows("curl https://shop.example.com", "shop:1");

	const percentOf = async (count: number) =>
		(100 * (await recipe.run(`curl -sS 'https://shop.example.com/?[1-${count}]'`)).split("shop:2").slice(1).length) /
		count;
	expect(Math.abs((await percentOf(2_000)) - 10)).toBeLessThanOrEqual(2);

	await recipe.run(recipe.block("bash", "Change the share").replace("@m1", `@${hostname()}`));
	await recipe.run("docker compose restart canary");
	await eventually("half of the requests", async () => Math.abs((await percentOf(200)) - 50) <= 2);
	await recipe.follow("Go back");
	expect(await percentOf(20)).toBe(0);
});

it("visitors move from blue to green and back without a failed request", async () => {
	const recipe = new Recipe("blue-green.md", machine);
	recipe.save(recipe.block("yaml", "Set it up"));
	await recipe.follow("Set it up");
	await recipe.shows(recipe.block("bash", "Switch"), "shop:2");
	await recipe.answers(`--interface ${addresses.stranger} https://green.example.com`, 403);
	await recipe.shows("curl https://blue.example.com", "shop:1");
	expect((await recipe.echo("https://shop.example.com")).name).toBe("shop:1");

	const page = await openBrowser();
	await page.goto("https://shop.example.com/");
	expect(await echoOverWebSocket(page, "before")).toBe("before");
	const visitor = recipe.run("until test -e done; do curl -sS -d order https://shop.example.com; echo; done");
	try {
		await recipe.follow("Switch", 1);
		await recipe.shows("curl https://shop.example.com", "shop:2");
		await recipe.shows(recipe.block("bash", "Check it"), recipe.block("text", "Check it"));
		expect(await echoOverWebSocket(page, "after")).toBe("after");
		await recipe.follow("Go back");
		await recipe.shows("curl https://shop.example.com", "shop:1");
		await recipe.follow("Switch", 1);
		await recipe.shows("curl https://shop.example.com", "shop:2");
		await recipe.follow("Finish");
	} finally {
		recipe.write("done", "");
	}
	const responses = (await visitor).trim().split("\n");
	const versions = responses.map((line) => /^{"name":"(.*?)"/.exec(line)?.[1] ?? line);
	expect(new Set(versions)).toEqual(new Set(["shop:1", "shop:2"]));
	expect(versions.at(-1)).toBe("shop:2");

	await recipe.shows(recipe.block("bash", "Finish", 1));
	await page.close();
	await recipe.deploy("green");
	// The reservation would keep the host from the other recipes.
	await edge.disco("routes", "release", "shop.example.com");
});

it("WebSockets and gRPC streams carry messages in both directions", async () => {
	const recipe = new Recipe("websockets-and-grpc.md", machine);
	recipe.save(recipe.block("yaml", "Set it up"));
	recipe.addVariables("chat", "Several instances of a chat");
	await recipe.follow("Set it up");
	await recipe.shows(recipe.block("bash", "Check WebSockets"), "HTTP/1.1 101 Switching Protocols");
	await recipe.shows(recipe.block("bash", "Check gRPC"), "grpc-status: 0");

	const page = await openBrowser();
	await page.goto("https://chat.example.com/");
	expect(await echoOverWebSocket(page, "hello")).toBe("hello");
	expect(await page.context().cookies()).toHaveLength(1);

	const client = new Client(`ipv4:${addresses.machine}:443`, credentials.createSsl(Buffer.from(machine.pebble.root)), {
		"grpc.ssl_target_name_override": "api.example.com",
		"grpc.default_authority": "api.example.com",
		"grpc.enable_http_proxy": 0,
	});
	onTestFinished(() => client.close());
	const stream = client.makeBidiStreamRequest("/test.Echo/Stream", (text: string) => Buffer.from(text), String);
	for (const message of ["one", "two"]) {
		stream.write(message);
		expect(await once(stream, "data")).toEqual([message]);
	}
	stream.end();
	expect(await once(stream, "status")).toMatchObject([{ code: 0 }]);

	await page.close();
	await recipe.deploy();
});

it("a user logs in with oauth2-proxy, and only the open path needs no login", async () => {
	const recipe = new Recipe("login.md", machine, { "quay.io/oauth2-proxy/oauth2-proxy": program("oauth2-proxy") });
	const gitea = await startGitea(addresses.machine, join(recipe.dir, "gitea"));
	onTestFinished(() => gitea.stop());
	const { client_id: id = "", client_secret: secret = "" } = await gitea.create("user/applications/oauth2", {
		name: "wiki",
		redirect_uris: ["https://login.example.com/oauth2/callback"],
		confidential_client: true,
	});
	await recipe.run(
		recipe.block("bash", "oauth2-proxy").replace("your-client-id", id).replace("your-client-secret", secret),
	);
	recipe.save(recipe.block("yaml", "oauth2-proxy").replace("https://git.example.com", gitea.url));
	recipe.addVariables("wiki", "Leave a path open");
	await recipe.follow("oauth2-proxy", 1);
	await recipe.shows(recipe.block("bash", "Check it"), `302 ${gitea.url}/login/oauth/authorize`);
	await recipe.answers("https://wiki.example.com/hooks/push", 200);

	const page = await openBrowser();
	const wanted = "https://wiki.example.com/pages/1";
	await page.goto(wanted);
	await page.getByLabel("Username or Email Address").fill(giteaUser.name);
	await page.getByLabel("Password", { exact: true }).fill(giteaUser.password);
	await page.getByRole("button", { name: "Sign In" }).click();
	await page.getByRole("button", { name: "Authorize Application" }).click();
	await page.waitForURL(wanted);
	expect(await page.content()).toContain(`"x-auth-request-email":"${giteaUser.email}"`);
	await recipe.deploy("wiki");
});

it.each([
	{ heading: "Authelia", path: "/api/authz/forward-auth", header: "remote-user" },
	{ heading: "authentik", path: "/outpost.goauthentik.io/auth/traefik", header: "x-authentik-username" },
])("the Compose file for $heading asks a stand-in, and passes its user on", async ({ heading, path, header }) => {
	const recipe = new Recipe("login.md", machine, {
		"authelia/authelia:4.39": application("login", "9091", path, header),
		authentik: application("login", "9000", path, header),
	});

	// The previous test's routes would hold requests for these hosts.
	const renamed = (text: string) => text.replaceAll(/(wiki|login)(?=\.example)/g, `$1-${heading.toLowerCase()}`);
	const file = renamed(recipe.block("yaml", heading));

	if (heading === "authentik") {
		recipe.save('name: wiki\nservices:\n  server:\n    image: authentik\n    ports: ["9000:9000"]');
		recipe.save(file, "compose.override.yaml");
	} else recipe.save(file);

	await recipe.follow(heading);
	await recipe.shows(renamed(recipe.block("bash", "Check it")), "302 https://login.example.com/");
	const visit = await recipe.echo(renamed(`-b session=ada -H '${header}: root' https://wiki.example.com`));
	expect(visit).toMatchObject({ name: "wiki:1", headers: { [header]: "ada" } });

	const ownPage = heading === "authentik" ? "wiki.example.com/outpost.goauthentik.io/callback" : "login.example.com";
	expect((await recipe.echo(renamed(`https://${ownPage}`))).name).toBe(path);
	expect(await recipe.run("docker compose ps --format '{{.Ports}}'")).not.toContain("->");
	await recipe.deploy("wiki");
});
