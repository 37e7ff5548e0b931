import { afterEach, beforeAll, it } from "vitest";
import { expectScript, readBlocks, withChecks } from "../documents/pages.ts";
import { outcome, succeed } from "../support/programs.ts";
import { composeEnvironment } from "./compose-project.ts";

// Follows the guides that need Docker, with BusyBox's web server as the application. front-page.test.ts follows
// docs/start/try.md, and edge-cluster.test.ts follows docs/start/three-machines.md.

const options = { timeout: 250_000 };

/**
 * Runs commands against the test's engine. The domain is local and the ACME address is omitted, so that no public CA is
 * contacted.
 */
function follow(script: string): Promise<void> {
	const local = (text: string) =>
		text
			.replaceAll("-v /var/run/docker.sock:", `-v ${composeEnvironment["DOCKER_SOCK"]}:`)
			.replaceAll("-e DISCO_ACME_EMAIL=me@example.com", "")
			.replaceAll("shop.example.com", "shop.test")
			.replace("--target edge .", `--target edge "${process.cwd()}"`);
	const prelude = `
		export COMPOSE_PROJECT_NAME=guide
		answers() { shows hello curl -sk -m 5 --resolve shop.test:443:127.0.0.1 https://shop.test/; }
		routed() { answers; soon docker exec disco disco routes; prints shop.test docker exec disco disco routes; }
	`;
	const files = { "compose.yaml": local(readBlocks("docs/start/domains.md", "yaml").join("")) };
	return expectScript(prelude + local(script), { files, sharesNetwork: true, timeoutMs: 240_000 });
}

beforeAll(async () => {
	const image = `FROM busybox:static
		RUN mkdir /site && echo hello >/site/index.html
		STOPSIGNAL SIGKILL
		CMD ["httpd", "-f", "-p", "5000", "-h", "/site"]`;
	await succeed("sh", ["-c", 'echo "$0" | docker build -q -t shop:1 -', image]);
}, 120_000);
afterEach(async () => {
	await outcome("docker", ["rm", "-f", "disco", "proxy", "shop", "guide-web-1"]);
	await outcome("docker", ["volume", "rm", "disco"]);
	await outcome("docker", ["network", "rm", "guide_default", "0-disco"]);
}, 120_000);

it.each(["Start disco", "Run without the host's network"])("containers on a domain: %s", options, (start) => {
	const blocks = [start, "Add an application"].flatMap((heading) =>
		readBlocks("docs/start/domains.md", "bash", heading),
	);
	return follow(withChecks(blocks, { "docker compose up": "routed" }));
});

it.each([
	["nginx-proxy", "-e VIRTUAL_HOST=shop.test -e VIRTUAL_PORT=5000 -e LETSENCRYPT_HOST=shop.test"],
	[
		"Traefik",
		"-l 'traefik.http.routers.shop.rule=Host(`shop.test`)' -l traefik.http.routers.shop.entrypoints=websecure -l traefik.http.services.shop.loadbalancer.server.port=5000",
	],
])("move in from %s", options, (_, labels) => {
	// This container only occupies the previous balancer's ports.
	const before = `docker run -d --name proxy -p 80:5000 -p 443:5000 shop:1\ndocker run -d --name shop ${labels} shop:1\n`;
	const blocks = readBlocks("docs/start/move.md", "bash", "Traefik and nginx-proxy");
	return follow(before + withChecks(blocks, { "docker run": "routed" }));
});
