import { expect, test } from "vitest";
import { silentLogger } from "../../lib/log/index.ts";
import type { HostCertificate } from "../certificates/index.ts";
import { CertificateSync } from "../proxy/certificate-sync.ts";
import { simulatedFiles } from "./files.ts";
import { CertificateStore } from "./model/certificates.ts";
import type { Disk } from "./model/disk.ts";
import { paths } from "./world.ts";

// Rare seeds have found these bugs. They are spelled out here, because a seed's run changes with the simulation.

const host = "shop.example.com";
const version = (number: number): ReadonlyMap<string, HostCertificate> =>
	new Map([[host, { source: "acme", pem: `version ${number}\n-----END`, notAfterMs: 0 }]]);

function machine() {
	const disk: Disk = { config: "", map: new Map(), certificates: new Map() };
	const files = simulatedFiles(disk, async () => {});
	const load = () => new CertificateStore(paths.certificateList, disk.certificates);

	const haproxy = { store: load(), cutsOff: undefined as RegExp | undefined };
	const send = async (command: string) => {
		const reply = haproxy.store.execute(command).trim();
		return haproxy.cutsOff?.test(command) ? reply.replace(/\n.*/s, "") : reply;
	};
	return { files, load, haproxy, sync: new CertificateSync(files, send, silentLogger) };
}

test("a certificate that is renewed while the first HAProxy starts is sent, also if the first file had none", async () => {
	const { files, load, haproxy, sync } = machine();
	sync.beforeStart();
	await files.writeCertificates(version(1));
	haproxy.store = load();

	const renewed = version(2);
	await files.writeCertificates(renewed);
	sync.beforeStart();
	await sync.read();
	await sync.send(renewed);

	expect(haproxy.store.served.get(host)).toBe(renewed.get(host)?.pem);
});

test("reading HAProxy again after a reload sends only the certificates that have changed since", async () => {
	const { files, load, haproxy, sync } = machine();
	const [loaded, renewed] = [version(1), version(2)];
	await files.writeCertificates(loaded);
	sync.beforeReload();
	haproxy.store = load();
	const newWorker = load();

	// An upload would fail.
	haproxy.cutsOff = /^commit/;
	for (let reads = 0; reads < 2; reads++) {
		await sync.read();
		await sync.send(loaded);
	}

	// The renewal reaches only the old worker.
	haproxy.cutsOff = undefined;
	await files.writeCertificates(renewed);
	await sync.send(renewed);
	haproxy.store = newWorker;
	await sync.read();
	await sync.send(renewed);
	expect(newWorker.served.get(host)).toBe(renewed.get(host)?.pem);
});

test.each([/^commit/, /^add/])("a reply to %s that ends after its first line is not a rejection", async (command) => {
	const { haproxy, sync } = machine();
	haproxy.cutsOff = command;

	await expect(sync.send(version(1))).rejects.toMatchObject({ code: "HAPROXY_UNREACHABLE" });
	expect(sync.rejection(host)).toBeUndefined();
});
