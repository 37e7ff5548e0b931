import { createPrivateKey, generateKeyPairSync } from "node:crypto";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { connect, createServer, rootCertificates, type TLSSocket } from "node:tls";
import { afterAll, describe, expect, it } from "vitest";
import { type TestPair, testCa } from "../x509/testing/test-ca.ts";
import { type ClientPems, clientTls, findKeyProblem, serverOptions } from "./index.ts";
import { readSystemCaCerts } from "./system-ca-certs.ts";

const dir = mkdtempSync(join(tmpdir(), "disco-tls-client-"));
afterAll(() => rmSync(dir, { recursive: true }));

function write(name: string, text: string): string {
	const path = join(dir, name);
	mkdirSync(dirname(path), { recursive: true });
	writeFileSync(path, text);
	return path;
}

/** Returns whether each side accepts the other's certificate. */
async function handshake(server: TestPair & { readonly ca?: string[] }, client: ClientPems) {
	const listener = createServer({ ...serverOptions(server), requestCert: true, rejectUnauthorized: false });
	await once(listener.listen(0, "127.0.0.1"), "listening");
	const { port } = listener.address() as AddressInfo;
	const socket = connect({ host: "127.0.0.1", port, ...clientTls(client), rejectUnauthorized: false });
	const [[accepted]] = await Promise.all([once(listener, "secureConnection"), once(socket, "secureConnect")]);
	const result = { server: socket.authorized, client: (accepted as TLSSocket).authorized };
	(accepted as TLSSocket).on("error", () => {}).destroy();
	socket.on("error", () => {}).destroy();
	listener.close();
	return result;
}

describe("an intermediate CA", () => {
	const root = testCa("root");
	const issuing = testCa("issuing", root);
	const ca = [issuing.cert];
	const pair = ({ cert, key }: TestPair) => ({ cert, key });

	it("is trusted without its root, by clients and by servers", async () => {
		const own = { ...issuing.issue(["a"]), ca };
		expect(await handshake(own, own)).toEqual({ server: true, client: true });
		const withChain = { ...own, cert: own.cert + issuing.cert + root.cert };
		expect(await handshake(withChain, withChain)).toEqual({ server: true, client: true });
	});

	it.each([
		["its root", root.issue(["a"])],
		["another authority of its root", testCa("issuing", root).issue(["a"])],
		["itself that have expired", issuing.issue(["a"], { agedDays: 3 })],
	])("does not admit certificates of %s", async (_, other) => {
		const own = { ...pair(other), ca };
		expect(await handshake(own, own)).toEqual({ server: false, client: false });
	});

	it("does not change what a certificate may be used for", async () => {
		const server = { ...issuing.issue(["a"], { usages: ["client"] }), ca };
		const client = { ...issuing.issue(["a"], { usages: ["server"] }), ca };
		expect(await handshake(server, client)).toEqual({ server: false, client: false });
	});
});

describe("the system's CAs", () => {
	const names = ["bundle", "folder", "file", "dir", "extra"];
	const pems = new Map(names.map((name) => [name, testCa(name).cert]));
	const file = (name: string, path = `${name}/${name}.pem`) => write(path, `# ${name}\r\n${pems.get(name)}`);
	const store = { bundles: [join(dir, "none"), file("bundle")], directories: [dirname(file("folder")), "/no/such"] };
	file("bundle", "folder/copy.0");
	write("folder/README", "no certificate");
	const [SSL_CERT_FILE, SSL_CERT_DIR] = [file("file"), `/no/such:${dirname(file("dir"))}`];
	const nameOf = (pem: string) => names.find((name) => pems.get(name)?.trim() === pem) ?? "built-in";

	it.each([
		[{}, ["bundle", "folder"]],
		[{ SSL_CERT_FILE: "", SSL_CERT_DIR: "" }, ["bundle", "folder"]],
		[{ SSL_CERT_FILE }, ["file", "bundle", "folder"]],
		[{ SSL_CERT_DIR }, ["bundle", "dir"]],
		[{ SSL_CERT_FILE, SSL_CERT_DIR, NODE_EXTRA_CA_CERTS: file("extra") }, ["file", "dir", "extra"]],
	])("with the variables %o are %o", (env, expected) => {
		expect(readSystemCaCerts(env, store).map(nameOf)).toEqual(expected);
	});

	it("include Node's list only if the system has no bundle", () => {
		const slim = { bundles: [], directories: [] };
		expect(readSystemCaCerts({ SSL_CERT_FILE }, slim)).toHaveLength(new Set(rootCertificates).size + 1);
		expect(readSystemCaCerts({ SSL_CERT_FILE, SSL_CERT_DIR }, slim).map(nameOf)).toEqual(["file", "dir"]);
	});
});

describe("a private key", () => {
	const { cert, key } = testCa("own");
	const locked = (type: "pkcs8" | "sec1") =>
		createPrivateKey(key).export({ type, format: "pem", cipher: "aes-128-cbc", passphrase: "example" }).toString();
	const otherType = generateKeyPairSync("ed25519").privateKey.export({ type: "pkcs8", format: "pem" }).toString();
	const checkKey = (text: string) => findKeyProblem({ path: "a.key", text }, { path: "a.pem", text: cert });

	it("may be in one file with its certificate", () => expect(checkKey(cert + key)).toBeUndefined());

	it.each([
		["a certificate", cert, "a.key has no private key"],
		["encrypted", locked("pkcs8"), "a.key has a private key with a passphrase"],
		["encrypted in the old format", locked("sec1"), "a.key has a private key with a passphrase"],
		["damaged", key.replace(/\n.{20}/, "\n"), "a.key has a private key that is damaged"],
		["another's", testCa("other").key, "a.key is not the private key of the first certificate in a.pem"],
		["of another type", otherType, "a.key is not the private key of the first certificate in a.pem"],
	])("is refused if it is %s", (_, text, expected) => expect(checkKey(text)).toContain(expected));
});
