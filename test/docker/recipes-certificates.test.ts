import { afterAll, beforeAll, expect, it } from "vitest";
import { Recipe } from "./recipe.ts";
import { idle } from "./recipe-images.ts";
import { addresses, type RecipeMachine, startRecipeMachine } from "./recipe-machine.ts";

// Follows the recipes whose Compose file includes disco-edge itself. Pebble replaces Let's Encrypt, and Knot replaces
// Cloudflare's DNS.

const stops: (() => unknown)[] = [];
let machine: RecipeMachine;
beforeAll(async () => {
	machine = await startRecipeMachine((stop) => stops.unshift(stop));
});
afterAll(async () => {
	for (const stop of stops) await stop();
});

/**
 * Saves a Compose file written for Cloudflare with Knot as the provider instead. The token file then contains Knot's
 * secret.
 */
function saveWithKnot(recipe: Recipe, text: string): void {
	const { RFC2136_TSIG_SECRET: secret = "", ...others } = machine.zoneVariables;
	const lines = Object.entries({ DISCO_DNS_PROVIDER: "rfc2136", ...others }).map((pair) => pair.join(": "));
	recipe.write("cloudflare-token", `${secret}\n`);
	recipe.save(
		text
			.replace("DISCO_DNS_PROVIDER: cloudflare", lines.join("\n      "))
			.replace("CF_DNS_API_TOKEN_FILE", "RFC2136_TSIG_SECRET_FILE"),
	);
}

it("a home server has one wildcard certificate, and admits only its LAN", async () => {
	const recipe = new Recipe("home-server.md", machine);
	const before = machine.pebble.counts().certificates;
	saveWithKnot(recipe, recipe.block("yaml", "Set it up"));
	await recipe.follow("Set it up");
	await recipe.shows(recipe.block("bash", "Check it"), "photos:1");
	await recipe.answers(`--interface ${addresses.stranger} https://photos.home.example.com`, 403);

	const unprotected =
		"services:\n  wiki:\n    image: wiki:1\n    environment: [SERVICE_3000_ROUTE=wiki.home.example.com]";
	recipe.save(unprotected, "compose.override.yaml");
	await recipe.run("docker compose up -d");
	await recipe.answers(`--interface ${addresses.stranger} https://wiki.home.example.com`, 200);
	await recipe.follow("Protect all routes at once");
	await recipe.answers(`--interface ${addresses.stranger} https://wiki.home.example.com`, 403);
	await recipe.answers("https://wiki.home.example.com", 200);
	expect(machine.pebble.counts().certificates - before).toBe(1);
	await recipe.deploy("photos");
});

it("Cloudflare is the DNS, then the proxy, and then the tunnel", async () => {
	const recipe = new Recipe("cloudflare.md", machine, { "cloudflare/cloudflared": idle });
	saveWithKnot(recipe, recipe.block("yaml", "As DNS"));
	await recipe.follow("As DNS");
	await recipe.shows(recipe.block("bash", "As DNS", 1), "shop:1");

	// Cloudflare appends the visitor's address to what the visitor has sent.
	const visitor = "198.51.100.7";
	const headers = `--header 'X-Forwarded-For: 10.0.0.1,${visitor}' --header 'X-Forwarded-Proto: https'`;
	const throughTunnel = `${headers} --header 'Host: shop.example.com' http://127.0.0.1:80`;
	await recipe.answers(throughTunnel, 308);

	recipe.save(recipe.block("yaml", "As proxy"), "compose.override.yaml");
	await recipe.follow("As proxy");
	await recipe.shows(recipe.block("bash", "As proxy", 1), "403");
	const proxied = await recipe.echo(`--interface ${addresses.cloudflare} ${headers} https://shop.example.com`);
	expect(proxied.headers["x-real-ip"]).toBe(visitor);
	await recipe.answers(`--interface ${addresses.stranger} ${headers} https://shop.example.com`, 403);

	recipe.write("tunnel.env", "TUNNEL_TOKEN=unused\n");
	recipe.save(recipe.block("yaml", "As tunnel"), "compose.override.yaml");
	await recipe.follow("As tunnel");
	const tunnelled = await recipe.shows(`docker compose exec -T tunnel wget -qO- ${throughTunnel}`, "shop:1");
	expect(JSON.parse(tunnelled).headers).toMatchObject({ "x-real-ip": visitor, "x-forwarded-proto": "https" });
	await recipe.deploy("web");
});

it("certificates from the staging CA are replaced after the switch to production", async () => {
	const recipe = new Recipe("staging.md", machine);
	const staging = await machine.startAuthority(addresses.stagingAuthority);
	const before = machine.pebble.counts().certificates;
	recipe.save(recipe.block("yaml", "Set it up").replace(": staging", `: ${staging.directory}`));
	await recipe.follow("Set it up");
	const issuer = await recipe.shows(recipe.block("bash", "Check it"), "Pebble");
	const untrusted = await recipe.try(recipe.block("bash", "Change to production", 1));
	expect(untrusted.stderr).toContain("certificate problem");
	await recipe.shows("docker exec disco disco routes", "shop.example.com");
	expect(machine.pebble.counts().certificates).toBe(before);

	await recipe.follow("Change to production");
	await recipe.shows(recipe.block("bash", "Change to production", 1), "shop:1");
	expect(await recipe.follow("Check it")).not.toBe(issuer);
	expect([staging.counts().certificates, machine.pebble.counts().certificates - before]).toEqual([1, 1]);
	await recipe.deploy("web");
});
