import { X509Certificate } from "node:crypto";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { testCa } from "../x509/testing/test-ca.ts";
import { tlsOptions } from "./client-files.ts";

const dir = mkdtempSync(join(tmpdir(), "tls-files-"));
afterAll(() => rmSync(dir, { recursive: true }));
const { cert, key } = testCa("ca");
const { raw } = new X509Certificate(cert);

function written(name: string, content: string | Uint8Array): string {
	const path = join(dir, name);
	writeFileSync(path, content);
	return path;
}

test.each([
	["PEM", cert],
	["Windows line ends", cert.replaceAll("\n", "\r\n")],
	["a byte-order mark", `\ufeff${cert}`],
	["a comment in Latin-1", Buffer.from(`# Z\u00fcrich\n${cert}`, "latin1")],
	["classic Mac line ends", cert.replaceAll("\n", "\r")],
	["its key", `${key}${cert}`],
])("a certificate with %s is read", (_name, content) => {
	const path = written("ca.pem", content);
	const [read] = tlsOptions({ caFile: path }).ca as string[];
	expect(new X509Certificate(read ?? "").raw).toEqual(raw);
	expect(read).not.toContain("PRIVATE");
});

test.each([
	["a certificate in DER", raw],
	["a certificate in UTF-16", Buffer.from(`\ufeff${cert}`, "utf16le")],
	["a key", key],
	["nothing", ""],
	["zero bytes", new Uint8Array(700)],
	["another text", "hello"],
])("names a CA file with %s", (_name, content) => {
	const path = written("ca.pem", content);
	const error = { code: "TLS_FILE_UNREADABLE", message: expect.stringContaining(path) };
	expect(() => tlsOptions({ caFile: path })).toThrow(expect.objectContaining(error));
	expect(() => tlsOptions({ certFile: path })).toThrow(expect.objectContaining(error));
});

test("names a key file without a key", () => {
	const path = written("key.pem", cert);
	expect(() => tlsOptions({ keyFile: path })).toThrow(`client key ${path} has no private key`);
});

test("a directory may contain other files, but must contain a certificate", () => {
	const cas = join(dir, "cas");
	mkdirSync(join(cas, "..data"), { recursive: true });
	writeFileSync(join(cas, "README"), "text");
	expect(() => tlsOptions({ caFolder: cas })).toThrow(`CA directory ${cas} contains no certificate files`);
	writeFileSync(join(cas, "ca.crt"), cert);
	expect(tlsOptions({ caFolder: cas }).ca).toHaveLength(1);
});

test("a CA setting without a certificate is refused", () => {
	expect(() => tlsOptions({ caText: "ca.pem" })).toThrow("has no certificate");
});
