// Walks through the demo: sends real requests to each part that `docker compose up demo` started, then follows changes.
// DEMO_ONCE=1 stops after the tour. Exits with 0 if everything worked; otherwise it prints what is missing and exits
// with 1.
import { Resolver } from "node:dns/promises";
import { readFileSync } from "node:fs";
import { request } from "node:http";

// Without a listener, SIGUSR1 would open Node's debugger.
process.on("SIGUSR1", () => {});

const agentAddress = process.env.CONSUL_HTTP_ADDR ?? "127.0.0.1:8500";
const socketPath = /^unix:\/\/(.+)/.exec(agentAddress)?.[1];
const agentUrl = `http://${socketPath === undefined ? agentAddress : "localhost"}`;
const once = process.env.DEMO_ONCE === "1";
const wantedInstances = 2;
/** How long to wait for each part to appear. */
const waitMsMax = 30_000;

/** Advice for missing instances, because a registrator that cannot reach Docker registers none. */
const socketAdvice = `Run "docker compose logs registrator". If it cannot reach Docker, set DOCKER_SOCK to the path of Docker's socket.
For rootless Docker: DOCKER_SOCK=$XDG_RUNTIME_DIR/docker.sock docker compose up demo`;

const bold = (text) => (process.stdout.isTTY ? `\x1b[1m${text}\x1b[0m` : text);
const say = (text = "") => console.log(text);

/** Sends an HTTP request and returns the body as text. */
function sendRequest(url, { body, timeoutMs = 10_000, ...options } = {}) {
	return new Promise((resolve, reject) => {
		const outgoing = request(url, { ...options, timeout: timeoutMs, agent: false }, (response) => {
			const chunks = [];
			response.on("data", (chunk) => chunks.push(chunk));
			response.on("end", () =>
				resolve({ status: response.statusCode, headers: response.headers, text: Buffer.concat(chunks).toString() }),
			);
			response.on("error", reject);
		});

		outgoing.on("timeout", () => outgoing.destroy(new Error(`no response from ${url} within ${timeoutMs} ms`)));
		outgoing.on("error", reject);
		outgoing.end(body);
	});
}

const tokenFile = process.env.CONSUL_HTTP_TOKEN_FILE;
const token = tokenFile ? readFileSync(tokenFile, "utf8").trim() : (process.env.CONSUL_HTTP_TOKEN ?? "");
const headers = token === "" ? {} : { "X-Consul-Token": token };
const api = (path, options) => sendRequest(`${agentUrl}${path}`, { headers, socketPath, ...options });

/** Returns the address and port of a service's first instance in the catalog. */
async function discover(service) {
	const response = await api(`/v1/catalog/service/${service}`);
	if (response.status !== 200) throw new Error(`the catalog returned ${response.status}: ${response.text.trim()}`);

	const [instance] = JSON.parse(response.text);
	if (instance === undefined) throw new Error(`${service} is not registered`);
	return { address: instance.ServiceAddress || instance.Address, port: instance.ServicePort };
}

async function viaProxy(path) {
	const proxy =
		process.env.HAPROXY_ADDR ?? (await discover("haproxy").then(({ address, port }) => `${address}:${port}`));
	return sendRequest(`http://${proxy}${path}`, { headers: { host: "api.haproxy.service.consul" } });
}

/** Retries `attempt` until it returns a value, for at most `waitMsMax`. The timeout error includes the last failure. */
async function until(what, attempt) {
	const endMs = Date.now() + waitMsMax;
	let last;

	for (;;) {
		try {
			const found = await attempt();
			if (found !== undefined) return found;
			last = undefined;
		} catch (error) {
			last = error;
		}

		if (Date.now() > endMs) {
			throw new Error(
				`${what}: not seen within ${waitMsMax / 1000} s${last === undefined ? "" : ` (${last.message})`}`,
			);
		}
		await new Promise((resolve) => setTimeout(resolve, 200));
	}
}

async function healthy(query = "") {
	const result = await api(`/v1/health/service/api?passing${query}`, { timeoutMs: 70_000 });
	if (result.status !== 200) throw new Error(`the health endpoint returned ${result.status}: ${result.text.trim()}`);
	return { index: Number(result.headers["x-consul-index"]), instances: JSON.parse(result.text) };
}

const formatInstance = ({ Service }) => `${Service.ID} at ${Service.Address}:${Service.Port}`;

async function tour() {
	say(bold("1. The registry: services that are registered and healthy"));
	const { instances } = await until(`${wantedInstances} healthy instances of api`, async () => {
		const result = await healthy();
		return result.instances.length >= wantedInstances ? result : undefined;
	}).catch((error) => {
		throw new Error(`${error.message}\n${socketAdvice}`, { cause: error });
	});
	for (const instance of instances) say(`   ${formatInstance(instance)}`);
	say("   disco-registrator registered them: SERVICE_5000_NAME=api, SERVICE_5000_CHECK_HTTP=/health\n");

	say(bold("2. DNS: the same instances, for any program with a resolver"));
	const resolver = new Resolver();
	const agent = await until("the agent's address", () => discover("consul"));
	resolver.setServers([`${agent.address}:8600`]);
	const records = await until("SRV records of api.service.consul", async () => {
		const found = await resolver.resolveSrv("api.service.consul");
		return found.length >= wantedInstances ? found : undefined;
	});
	for (const { name, port, priority, weight } of records)
		say(`   api.service.consul SRV ${priority} ${weight} ${port} ${name}`);
	const addresses = await resolver.resolve4("api.service.consul");
	say(`   api.service.consul A ${addresses.join(", ")}\n`);

	say(bold("3. The load balancer: HAProxy with a configuration that disco-template renders"));
	const seen = new Map();
	await until("a response from every instance through HAProxy", async () => {
		const result = await viaProxy("/hello");
		if (result.status !== 200) throw new Error(`HAProxy returned ${result.status}: ${result.text.trim()}`);
		const { instance } = JSON.parse(result.text);
		seen.set(instance, (seen.get(instance) ?? 0) + 1);
		return seen.size >= wantedInstances ? true : undefined;
	});
	for (const [instance, count] of seen) say(`   ${instance} answered ${count} request(s)`);
	const balancer = await until("api.haproxy.service.consul", async () => {
		const found = await resolver.resolve4("api.haproxy.service.consul");
		return found.length > 0 ? found : undefined;
	});
	say(`   api.haproxy.service.consul A ${balancer.join(", ")}\n`);

	say(bold("4. The key-value store"));
	const key = "service/api/prod/greeting";
	const put = await api(`/v1/kv/${key}`, { method: "PUT", body: "hello" });
	const value = await api(`/v1/kv/${key}?raw`);
	if (put.text.trim() !== "true" || value.text !== "hello")
		throw new Error(`KV: put ${put.text.trim()}, read back "${value.text}"`);
	say(`   ${key} = ${value.text}   (disco-env -prefix service/api/prod CMD gives it to a program as greeting=hello)\n`);
}

function printNextSteps() {
	say(bold("Try it from another terminal"));
	say("   curl http://api.localhost:8080/            # through HAProxy");
	say("   dig @127.0.0.1 -p 8600 api.service.consul SRV");
	say("   docker compose up -d --no-recreate --scale api=4");
	say("   docker run -d -e SERVICE_5000_NAME=api disco-demo-api");
	say("   docker stop disco-api-1");
	say("   http://127.0.0.1:8500/ui/                  # the web UI\n");
}

/** Prints a line for every instance that comes or goes, until the container stops. */
async function follow() {
	say(bold("Following api (to stop the demo and free its ports: Ctrl-C, then docker compose down):"));
	let known = new Map();
	let index = 0;

	for (;;) {
		try {
			const result = await healthy(index > 0 ? `&index=${index}&wait=60s` : "");
			const now = new Map(result.instances.map((instance) => [instance.Service.ID, formatInstance(instance)]));
			for (const [id, text] of now) if (!known.has(id)) say(`   + ${text}`);
			for (const [id, text] of known) if (!now.has(id)) say(`   - ${text}`);
			known = now;
			index = result.index < index ? 0 : result.index;
		} catch (error) {
			say(`   the agent is not responding (${error.message}); trying again`);
			index = 0;
			await new Promise((resolve) => setTimeout(resolve, 1000));
		}
	}
}

for (const signal of ["SIGTERM", "SIGINT"]) process.on(signal, () => process.exit(0));

try {
	say(bold("disco at http://127.0.0.1:8500, HAProxy at http://127.0.0.1:8080\n"));
	await tour();
} catch (error) {
	console.error(`demo: ${error.message}`);
	process.exit(1);
}
if (once) {
	say("demo: everything was seen");
	process.exit(0);
}
printNextSteps();
await follow();
