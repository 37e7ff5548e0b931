// Who may use a server's port. `rpc-tls.test.ts` has the slow cases, such as reloads and timeouts.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, onTestFinished, test } from "vitest";
import { errorCode } from "../../../lib/errors.ts";
import { silentLogger } from "../../../lib/log/index.ts";
import { nodeNetwork } from "../../../lib/node/index.ts";
import { type TestPair, testCa } from "../../../lib/x509/testing/test-ca.ts";
import { loadAgentConfig, type RuntimeConfig } from "../../config/index.ts";
import { firstBytes } from "../../rpc/wire/first-byte.ts";
import { createRpcTls, type RpcTls } from "./rpc-tls.ts";

const dir = mkdtempSync(join(tmpdir(), "disco-rpc-tls-"));
afterAll(() => rmSync(dir, { recursive: true }));

const [ours, others] = [testCa("ours"), testCa("others")];
const serverPair = ours.issue(["server.dc1.consul"]);
const clientPair = ours.issue(["client.dc1.consul"]);
const foreignPair = others.issue(["server.dc1.consul"]);

let fileCount = 0;
function file(text: string): string {
	const path = join(dir, `${++fileCount}.pem`);
	writeFileSync(path, text, { mode: 0o600 });
	return path;
}

/** Returns an agent that verifies everything, or one without TLS. */
function agentWith(pair: TestPair | undefined): RpcTls {
	const files =
		pair && `ca_file = "${file(ours.cert)}" cert_file = "${file(pair.cert)}" key_file = "${file(pair.key)}"`;
	const verify = "verify_incoming = true verify_outgoing = true verify_server_hostname = true";
	const args = files === undefined ? [] : ["-hcl", `tls { internal_rpc { ${files} ${verify} } }`];
	const config = loadAgentConfig(["-dev", ...args], { hostName: "n1", env: {}, addresses: ["10.0.0.1"] });
	return createRpcTls(config as RuntimeConfig, silentLogger);
}

/** Connects two agents, and returns what the first one to refuse has decided. */
async function connect(caller: RpcTls, server: RpcTls): Promise<string | undefined> {
	let decided: Promise<string | undefined> | undefined;
	let onAccepted = () => {};
	const accepted = new Promise<void>((resolve) => (onAccepted = resolve));
	const listener = await nodeNetwork.listen({ host: "127.0.0.1", port: 0 }, (connection) => {
		onTestFinished(() => connection.close());
		decided = server.admit(connection).then(({ raftRefusal }) => (raftRefusal ? "calls" : "calls and Raft"), errorCode);
		onAccepted();
	});
	onTestFinished(() => listener.close(), 0);

	const connection = await caller
		.networkTo("dc1")
		.connect(listener.local, { timeoutMs: 60_000 })
		.catch(() => undefined);
	if (connection === undefined) return "the caller refuses";
	onTestFinished(() => connection.close());
	await Promise.allSettled([connection.write(Uint8Array.of(firstBytes.rpc)), accepted]);
	return decided;
}

test.each([
	["a server", serverPair, serverPair, "calls and Raft"],
	["a client", clientPair, serverPair, "calls"],
	["an agent without TLS", undefined, serverPair, "TLS_REFUSED"],
	["an agent of another CA", foreignPair, serverPair, "TLS_REFUSED"],
	["a server that reaches a client", serverPair, clientPair, "the caller refuses"],
	["a server that reaches a server of another CA", serverPair, foreignPair, "the caller refuses"],
])("%s", async (_, caller, server, outcome) => {
	expect(await connect(agentWith(caller), agentWith(server))).toBe(outcome);
});

test("a certificate from auto_encrypt gives no access to Raft, even with a server's name", async () => {
	const server = agentWith(serverPair);
	server.acceptClientsOf([others.cert]);
	expect(await connect(agentWith(foreignPair), server)).toBe("calls");
});

test("the certificate of a removed agent is refused", async () => {
	const server = agentWith(serverPair);
	server.setCertificateCheck(() => "it was removed");
	expect(await connect(agentWith(serverPair), server)).toBe("TLS_REFUSED");
});
