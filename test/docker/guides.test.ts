import { afterEach, beforeAll, it } from "vitest";
import { expectScript, readBlocks, withChecks } from "../documents/pages.ts";
import { outcome, succeed } from "../support/programs.ts";
import { composeEnvironment } from "./compose-project.ts";
import { adapt, blocks, deployments, files, prelude, section, startShop } from "./guide.ts";

// Follows the guides on one machine. deploy-guide.test.ts continues on three, and front-page.test.ts follows
// docs/start/try.md.

const options = { timeout: 250_000 };
const onThisMachine = `on_this_machine() { echo -v ${composeEnvironment["DOCKER_SOCK"]}:/var/run/docker.sock; }`;

/** A minimal application for the tests that do not need the shop. */
const helloDockerfile = `FROM busybox:static
	RUN mkdir /site && echo hello >/site/index.html
	STOPSIGNAL SIGKILL
	CMD ["httpd", "-f", "-p", "5000", "-h", "/site"]`;

/** Runs commands next to the README's Compose file. */
function follow(script: string): Promise<void> {
	const functions = `
		export COMPOSE_PROJECT_NAME=guide
		${onThisMachine}
		answers() { shows hello curl -sk -m 5 --resolve shop.test:443:127.0.0.1 https://shop.test/; }
		routed() { answers; soon docker exec disco disco routes; prints shop.test docker exec disco disco routes; }
	`;
	const project = { "compose.yaml": adapt(readBlocks("README.md", "yaml").join("")), Dockerfile: helloDockerfile };
	return expectScript(prelude + functions + adapt(script), {
		files: { "bin/sudo": files["bin/sudo"], ...project },
		sharesNetwork: true,
		timeoutMs: 240_000,
	});
}

beforeAll(() => succeed("sh", ["-c", 'echo "$0" | docker build -q -t hello -', helloDockerfile]), 120_000);
afterEach(async () => {
	await outcome("sh", ["-c", "docker ps -aq -f label=com.docker.compose.project=shop | xargs -r docker rm -f"]);
	await outcome("sh", ["-c", "docker ps -aq -f ancestor=disco-demo-api | xargs -r docker rm -f"]);
	await outcome("docker", ["rm", "-f", "disco", "proxy", "shop", "api", "guide-web-1"]);
	await outcome("docker", ["volume", "rm", "disco", "shop_data"]);
	await outcome("docker", ["network", "rm", "guide_default", "shop_default", "0-disco"]);
}, 120_000);

it("steps 2 to 5 lead from a clone to a rollback", { timeout: 1_210_000 }, () => {
	const greets = (text: string) => `shows ${text} curl -s http://127.0.0.1:5000/api/hello`;
	const [startFlask, changeKey] = blocks("toolkit", "Configure a program");
	const upload =
		'curl -sk -u "admin:$(disco kv get compose/shop/UPLOAD_PASSWORD)" -T hello.txt https://shop.localhost/uploads/';

	const script = `
${prelude}
${onThisMachine}
PATH=~/local/bin:$PATH
${section("toolkit", "Start disco")}
${section("toolkit", "Install the programs")}
${section("toolkit", "Register a container")}
${section("toolkit", "Balance it with HAProxy")}
shows '"service":"api"' curl -s http://api.localhost:8080/
${startFlask}${greets("Hello")}
${changeKey}${greets("Welcome")}
${section("toolkit", "Clean up")}

${startShop}
${section("domains", "Use your domain")}
shows 'version 1' curl -sk --resolve shop.test:443:127.0.0.1 https://shop.test/
shows shop.test disco routes

awkward='"$2a$12$x" pa$$word #b'
disco kv put shop/AWKWARD "$awkward"
is_unchanged() { test "$(docker compose exec -T web printenv AWKWARD)" = "$awkward"; }
${section("settings", "Settings as variables")}
is_unchanged
shows 'prices in USD' visit
${section("settings", "Passwords")}
shows stored ${upload}

${deployments()}
is_unchanged`;
	return expectScript(script, { files, sharesNetwork: true, timeoutMs: 1_200_000 });
});

it(
	"the README starts disco, runs the three lines with both proxies, and puts an application on a domain",
	options,
	() => {
		const [install = "", withHaproxy = "", withNginx = ""] = readBlocks("README.md", "sh|bash", "The three lines");
		const isServed = `prints '"service":"api"' curl -sS http://api.localhost:8080/`;

		return follow(`
PATH=~/local/bin:$PATH
cd ~/disco
${install}
${withChecks([withHaproxy], {
	"until curl -fsS http://api.localhost": isServed,
	"until curl -fsS http://127.0.0.1:5000": "prints Hello curl -sS http://127.0.0.1:5000/api/hello",
})}
${withChecks([withNginx], { "until curl": `${isServed}; prints 'Server: nginx' curl -sSi http://api.localhost:8080/` })}
cd ~
docker compose up -d; routed`);
	},
);

it("disco-edge runs without the host's network", options, () => {
	const start = readBlocks("docs/reference/edge.md", "bash", "Run without the host's network").join("");
	return follow(`${start}docker compose up -d; routed`);
});
