import { generateKeyPairSync } from "node:crypto";
import { chmodSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { testCa } from "../x509/testing/test-ca.ts";
import { type InterfaceTls, keyPermissionWarnings, readTlsFiles } from "./index.ts";

const dir = mkdtempSync(join(tmpdir(), "disco-tls-files-"));
afterAll(() => rmSync(dir, { recursive: true }));
const keyFile = join(dir, "key.pem");
writeFileSync(keyFile, "");

const of = (path: string): InterfaceTls => ({
	caFile: "",
	caFolder: "",
	certFile: "",
	keyFile: path,
	versionMin: "TLSv1.2",
	suites: [],
	verifyIncoming: false,
	verifyOutgoing: false,
});

it.each([
	[0o600, false],
	[0o640, false],
	[0o644, true],
	[0o602, true],
])("a key of mode %o: warned of is %s", (mode, isWarned) => {
	chmodSync(keyFile, mode);
	const warnings = keyPermissionWarnings([of(keyFile), of(keyFile), of("")]);
	expect(warnings).toHaveLength(isWarned ? 1 : 0);
	if (isWarned) expect(warnings[0]).toContain(`chmod 600 ${keyFile}`);
});

it("a key that is not there is another's error", () => {
	expect(keyPermissionWarnings([of(join(dir, "none.pem"))])).toEqual([]);
});

it("rejects a CA source without certificates, instead of trusting the public CAs", () => {
	const caFolder = join(dir, "authorities");
	// Kubernetes leaves a directory like this in an empty volume.
	mkdirSync(join(caFolder, "..data"), { recursive: true });
	expect(() => readTlsFiles({ ...of(""), caFolder })).toThrow(`ca_path ${caFolder} has no certificate`);
	expect(() => readTlsFiles({ ...of(""), caFile: keyFile })).toThrow(`${keyFile} has no certificate`);
	const caFile = join(dir, "ca.pem");
	writeFileSync(caFile, testCa("ours").cert);
	expect(readTlsFiles({ ...of(""), caFile, caFolder }).ca).toHaveLength(1);
});

it("reads the CAs in subdirectories once, and skips other files and broken links", () => {
	const caFolder = join(dir, "nested");
	const { cert } = testCa("deep");
	mkdirSync(join(caFolder, "company/2026"), { recursive: true });
	writeFileSync(join(caFolder, "company/2026/ca.pem"), cert);
	writeFileSync(join(caFolder, "README"), "The company's authorities");
	symlinkSync("company/2026/ca.pem", join(caFolder, "link.pem"));
	symlinkSync("..", join(caFolder, "company/circle"));
	symlinkSync("none", join(caFolder, "broken.pem"));
	expect(readTlsFiles({ ...of(""), caFolder }).ca).toEqual([cert]);
});

it("refuses a key of another type than the certificate's, which OpenSSL accepts", () => {
	const [certFile, otherKey] = [join(dir, "cert.pem"), join(dir, "other.pem")];
	writeFileSync(certFile, testCa("ours").cert);
	writeFileSync(otherKey, generateKeyPairSync("ed25519").privateKey.export({ type: "pkcs8", format: "pem" }));
	expect(() => readTlsFiles({ ...of(otherKey), certFile })).toThrow(`key_file ${otherKey} is not the private key of`);
});
