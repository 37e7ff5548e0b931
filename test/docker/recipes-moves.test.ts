import { afterAll, beforeAll, expect, it } from "vitest";
import { succeed } from "../support/programs.ts";
import { Recipe } from "./recipe.ts";
import { application, idle, program } from "./recipe-images.ts";
import { type RecipeMachine, startRecipeMachine } from "./recipe-machine.ts";

// Follows the recipes that replace another balancer. Traefik is the real program, but nginx-proxy is only a container
// with the same ports and directories.

const stops: (() => unknown)[] = [];
let machine: RecipeMachine;
let user: string;
beforeAll(async () => {
	machine = await startRecipeMachine((stop) => stops.unshift(stop));
	user = `ada:${(await succeed("openssl", ["passwd", "-apr1", "secret"])).trim()}`;
});
afterAll(async () => {
	for (const stop of stops) await stop();
});

const waitsForPorts = (recipe: Recipe) => recipe.shows("docker exec disco disco routes 2>&1 || true", "in use");

async function expectSites(recipe: Recipe): Promise<void> {
	expect((await recipe.echo("-L http://shop.example.com")).headers["x-forwarded-proto"]).toBe("https");
	expect((await recipe.echo("-u ada:secret https://wiki.example.com")).name).toBe("wiki:1");
	await recipe.answers("https://wiki.example.com", 401);
}

it("disco takes over from Traefik with its passwords and certificates, and Traefik can return", async () => {
	// The import recognizes Traefik's container by the name of its image.
	await succeed("docker", ["tag", "busybox:static", "traefik:v3"]);
	const options = [
		"--global.checkNewVersion=false",
		`--certificatesResolvers.le.acme.caServer=${machine.pebble.directory}`,
	];
	const traefik = {
		...program("traefik", options, [machine.listeners]),
		image: "traefik:v3",
		environment: { LEGO_CA_CERTIFICATES: machine.listeners },
	};
	const previous = new Recipe("docs/migration/from-traefik.md", machine, { "traefik:v3": traefik });
	previous.write(".env", `STAFF_USERS='${user}'\n`);
	previous.save(previous.block("yaml", "Before the move"));
	await previous.run("docker compose up -d");
	await expectSites(previous);
	await previous.shows("docker exec proxy grep -c '\"main\"' /letsencrypt/acme.json", "2");
	const ordered = machine.pebble.counts();

	// The balancer rejects a CA without an ACME address, so Pebble is configured together with the imported variables.
	const edge = { image: "disco-edge", volumes: [`${machine.dir}:${machine.dir}:ro`] };
	const recipe = new Recipe("docs/migration/from-traefik.md", machine, { "disco-edge": edge });
	recipe.save(recipe.block("yaml", "Start disco next to Traefik"));
	await recipe.follow("Start disco next to Traefik");
	await waitsForPorts(recipe);
	expect(await recipe.follow("Import")).toContain("Would import");
	for (const [name, value] of Object.entries(machine.variables))
		await recipe.run(`echo '${name}=${value}' >> disco.env`);
	await recipe.follow("Import", 1);
	expect(await recipe.run("cat disco.env")).toContain("DISCO_ACME_EMAIL=me@example.com\n");
	await recipe.follow("Switch");
	await recipe.shows(recipe.block("bash", "Check it"), "wiki.example.com");
	await expectSites(recipe);
	expect(machine.pebble.counts()).toEqual(ordered);
	await previous.deploy("shop");

	await recipe.follow("Go back");
	await expectSites(previous);
});

it("disco takes over from nginx-proxy, and never serves a site without its password", async () => {
	const proxy = application("http", "80", "nginx-proxy");
	const previous = new Recipe("docs/migration/from-nginx-proxy.md", machine, {
		"nginx-proxy": proxy,
		"acme-companion": idle,
	});
	const proxies = `services:
  proxy:
    image: nginx-proxy
    container_name: proxy
    ports: ["80:80", "443:443"]
    volumes: ["./htpasswd:/etc/nginx/htpasswd", "./vhost.d:/etc/nginx/vhost.d"]
  acme:
    image: acme-companion
    container_name: proxy-acme`;
	previous.write("htpasswd/wiki.example.com", `${user}\n`);
	previous.write("vhost.d/shop.example.com", "client_max_body_size 100m;\n");
	previous.save(previous.block("yaml", "Before the move"));
	previous.save(proxies, "compose.override.yaml");
	await previous.run("docker compose up -d");

	const recipe = new Recipe("docs/migration/from-nginx-proxy.md", machine);
	recipe.save(recipe.block("yaml", "Start disco next to nginx-proxy"));
	await recipe.follow("Start disco next to nginx-proxy");
	await waitsForPorts(recipe);
	await recipe.follow("Move the passwords");
	await recipe.follow("Switch");
	// The password variable is still missing, and the shop has a file in vhost.d.
	await recipe.answers("https://wiki.example.com", 503);
	await recipe.answers("https://shop.example.com", 503);

	previous.addVariables("wiki", "Move the passwords");
	await previous.run("docker compose up -d wiki");
	await recipe.run("rm nginx/vhost.d/shop.example.com");
	expect(await recipe.shows(recipe.block("bash", "Check it"), "wiki.example.com")).not.toContain("Warning");
	await expectSites(recipe);
	await previous.deploy("shop");

	await recipe.follow("Go back");
	expect((await previous.echo("http://shop.example.com")).name).toBe("nginx-proxy");
});
