import { deepStrictEqual, doesNotMatch, match } from "node:assert/strict";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { createServer as createTlsServer } from "node:https";
import { connect } from "node:net";
import { networkInterfaces, tmpdir } from "node:os";
import { join } from "node:path";
import { discoverAddresses } from "../../lib/cloud/index.ts";
import { errorMessage } from "../../lib/errors.ts";
import { silentLogger } from "../../lib/log/index.ts";
import { testCa } from "../../lib/x509/testing/test-ca.ts";
import { newNetwork } from "../support/addresses.ts";
import { launchAgent } from "../support/agent-process.ts";
import { type Background, eventually } from "../support/programs.ts";
import { awsStandIn, region, secretPrefix } from "./aws-stand-in.ts";

// aws.test.ts runs this program in a network namespace, so that a bug cannot make it reach AWS or a real metadata
// service.
if (Object.keys(networkInterfaces()).join() !== "lo")
	throw new Error("this program needs a network that has only loopback");

const dir = mkdtempSync(join(tmpdir(), "disco-aws-"));
const signers: string[] = [];
const handler = awsStandIn("127.0.0.1", signers);
const url = "http://127.0.0.1:9000";
await once(createServer(handler).listen(9000, "127.0.0.1").unref(), "listening");

const base = { HOME: dir, AWS_EC2_METADATA_SERVICE_ENDPOINT: url };
const server = `provider=aws endpoint=${url} tag_key=role tag_value=server`;
const many = server.replace("=server", '="many & more"');
const keys = `region=${region} access_key_id=given secret_access_key=${secretPrefix}given`;
const counts = { passed: 0, failed: 0 };

async function check(name: string, run: () => Promise<void>): Promise<void> {
	try {
		await run();
		counts.passed++;
	} catch (error) {
		counts.failed++;
		process.stdout.write(`FAIL ${name}: ${errorMessage(error)}\n`);
	}
}

/** Checks the addresses and the key that signed the last request, or the error. */
function finds(texts: readonly string[], expected: string | RegExp, variables: Readonly<Record<string, string>> = {}) {
	return check(`${texts.join()} with ${Object.keys(variables).join()}`, async () => {
		signers.length = 0;
		const found = discoverAddresses(texts, { variables: { ...base, ...variables }, logger: silentLogger });
		const result = await found.then((addresses) => `${addresses.join()} by ${signers.at(-1)}`, errorMessage);
		if (typeof expected === "string") deepStrictEqual(result, expected);
		else match(result, expected);
	});
}

await finds([many], "10.0.0.1,10.0.0.2 by instance");
await finds([`${many} addr_type=public_v4`], "192.0.2.1 by instance");
await finds([`${many} addr_type=public_v6`], "2001:db8::1 by instance");
await finds([`${server} service=ecs`], "10.1.0.1,10.2.0.1 by instance");
await finds([`${server} service=ecs ecs_cluster=2`], "10.2.0.1 by instance");
await finds([`${server} service=ecs ecs_family=other`], /no running task in eu-west-1 has the tag role=server/);

const inVariables = { AWS_ACCESS_KEY_ID: "variable", AWS_SECRET_ACCESS_KEY: `${secretPrefix}variable` };
const file = join(dir, "credentials");
const profile = (name: string) =>
	`[${name}]\r\naws_access_key_id = ${name}\r\naws_secret_access_key=${secretPrefix}${name}\r\n`;
writeFileSync(file, `\ufeff${profile("work")}${profile("default")}`);
await finds([`${server} ${keys}`], "127.0.0.1 by given", inVariables);
await finds([server], "127.0.0.1 by variable", { ...inVariables, AWS_SHARED_CREDENTIALS_FILE: file });
await finds([server], "127.0.0.1 by work", { AWS_SHARED_CREDENTIALS_FILE: file, AWS_PROFILE: "work" });
await finds([server], "127.0.0.1 by instance", { AWS_EC2_METADATA_SERVICE_ENDPOINT: `${url}/v1/` });
await finds([server], "127.0.0.1 by task", {
	AWS_EC2_METADATA_DISABLED: "true",
	ECS_CONTAINER_METADATA_URI_V4: `${url}/task`,
	AWS_CONTAINER_CREDENTIALS_FULL_URI: `${url}/task/keys`,
	AWS_CONTAINER_AUTHORIZATION_TOKEN: "task-token",
});

const closed = { AWS_EC2_METADATA_SERVICE_ENDPOINT: "http://127.0.0.1:9" };
await finds([server], /failed to determine the AWS region .*specify region=NAME/, closed);
await finds([`${server} region=${region}`], /no AWS credentials found .*IAM role/, closed);
await finds([`${server} ${keys}wrong`], /status 401 and "AuthFailure"$/);
await finds([`${server} ${keys}wrong`, "provider=gce", "10.0.0.7"], "10.0.0.7 by undefined");

// The proxy leads to the stand-in, which has a certificate for the endpoint's standard host name.
const usualName = `ec2.${region}.amazonaws.com`;
const ca = testCa("AWS");
process.env["SSL_CERT_FILE"] = join(dir, "ca.pem");
writeFileSync(join(dir, "ca.pem"), ca.cert);
await once(
	createTlsServer(ca.issue([usualName]), handler)
		.listen(9001, "127.0.0.1")
		.unref(),
	"listening",
);
const proxy = createServer().on("connect", (request, socket) => {
	socket.write(`HTTP/1.1 ${request.url === `${usualName}:443` ? 200 : 403} -\r\n\r\n`);
	socket.pipe(connect(9001, "127.0.0.1")).pipe(socket);
});
await once(proxy.listen(9002, "127.0.0.1").unref(), "listening");
await finds(["provider=aws tag_key=role tag_value=server"], "127.0.0.1 by instance", {
	HTTPS_PROXY: "http://127.0.0.1:9002",
	// Metadata requests must never use a proxy, so nothing listens at this address. 0.0.0.0 reaches the stand-in without
	// being exempt as loopback.
	HTTP_PROXY: "http://127.0.0.1:9003",
	AWS_EC2_METADATA_SERVICE_ENDPOINT: "http://0.0.0.0:9000",
});

const running: Background[] = [];
function agent(program: readonly string[], name: string, args: readonly string[]): Background {
	const own = [`-node=${name}`, `-data-dir=${join(dir, name)}`, "-hcl=disable_update_check = true", "-dns-port=-1"];
	const started = launchAgent([...own, ...args], { words: program, env: base });
	running.push(started);
	return started;
}
const disco = [process.execPath, "dist/disco.js"];
const network = newNetwork();
const at = (host: string) => [`-bind=${host}`, `-client=${host}`];
const joined = (name: string, query = "") =>
	eventually(`${name} has joined`, async () =>
		(await (await fetch(`http://127.0.0.1:8500/v1/agent/members${query}`)).text()).includes(`"${name}"`),
	);

agent(disco, "first", ["-server", "-bootstrap", ...at("127.0.0.1")]);
const second = agent(disco, "second", [
	`-retry-join=${server} ${keys}`,
	"-retry-join=provider=azure secret_access_key=hush",
	...at(`${network}.2`),
]);
agent(disco, "far", ["-server", "-bootstrap", "-datacenter=dc2", `-retry-join-wan=${server}`, ...at(`${network}.3`)]);
agent(["consul"], "reference", [`-retry-join=${server} ${keys}`, "-retry-interval=1s", ...at(`${network}.4`)]);
await check("an agent joins, and shows no secrets", async () => {
	await joined("second");
	match(second.output(), /supports only provider=aws/);
	const self = await eventually("the API", async () => (await fetch(`http://${network}.2:8500/v1/agent/self`)).text());
	doesNotMatch(second.output() + self + readFileSync(`/proc/${second.child.pid}/cmdline`, "utf8"), /secret-of|hush/);
});
await check("a server joins another datacenter", async () => void (await joined("far.dc2", "?wan=1")));
await check("Consul accepts the stand-in", async () => void (await joined("reference")));
await Promise.all(running.map((each) => each.stop("SIGKILL")));
rmSync(dir, { recursive: true });
process.stdout.write(`${counts.passed} passed, ${counts.failed} failed\n`);
