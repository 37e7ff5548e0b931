import { createPrivateKey } from "node:crypto";
import { linkSync, mkdirSync, mkdtempSync, renameSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { createClient } from "../client/index.ts";
import { Activity } from "../lib/env/index.ts";
import { FakeClock, fakeRandom } from "../lib/env/testing/index.ts";
import { silentLogger } from "../lib/log/index.ts";
import { createCa, createKeyPair, exportPublicKey, signCertificate } from "../lib/x509/index.ts";
import { createCertificates } from "./certificates/index.ts";
import { routesConfig } from "./settings/settings.ts";
import { Machine } from "./sources/machine.ts";

const nowMs = Date.UTC(2026, 0, 1);
const host = "shop.example.com";
/** Both chores polled their files at this interval before they could sleep. */
const pollMs = 2_000;

/** Creates files below a temporary directory. The balancer reads the directory `user`. */
function createFiles() {
	const root = mkdtempSync(join(tmpdir(), "disco-idle-files-"));
	onTestFinished(() => rmSync(root, { recursive: true, force: true }));

	const path = (name: string) => {
		mkdirSync(dirname(join(root, name)), { recursive: true });
		return join(root, name);
	};
	const write = (name: string, text: string) => writeFileSync(path(name), text);
	const rename = (from: string, to: string) => renameSync(path(from), path(to));
	const link = (name: string, target: string) => {
		symlinkSync(target, path("elsewhere/link"));
		rename("elsewhere/link", name);
	};
	return { root, path, write, rename, link };
}

type Step = (files: ReturnType<typeof createFiles>, text: string) => void;
const writeInPlace: Step = ({ write }, text) => write("user/a.pem", text);

/** Each case has a step that creates the file, and one that changes it. */
const changes: Readonly<Record<string, readonly [Step, Step]>> = {
	"a write": [writeInPlace, writeInPlace],
	"a rename": [
		writeInPlace,
		({ write, rename }, text) => {
			write("elsewhere/new", text);
			rename("elsewhere/new", "user/a.pem");
		},
	],
	"a write through another name, as with a bind mount": [
		({ write, path }, text) => {
			write("elsewhere/a.pem", text);
			linkSync(path("elsewhere/a.pem"), path("user/a.pem"));
		},
		({ write }, text) => write("elsewhere/a.pem", text),
	],
	"a changed link in the middle of a chain, outside the directory": [
		({ write, link }, text) => {
			write("store/1/a.pem", text);
			link("store/current", "1");
			link("user/a.pem", "../store/current/a.pem");
		},
		({ write, link }, text) => {
			write("store/2/a.pem", text);
			link("store/current", "2");
		},
	],
	"a changed link to the directory itself": [
		({ write, link }, text) => {
			write("store/1/a.pem", text);
			link("user", "store/1");
		},
		({ write, link }, text) => {
			write("store/2/a.pem", text);
			link("user", "store/2");
		},
	],
	"a write in a subdirectory": [
		({ write }, text) => write("user/live/shop/a.pem", text),
		({ write }, text) => write("user/live/shop/a.pem", text),
	],
};

function createWorld() {
	const clock = new FakeClock(nowMs);
	const activity = new Activity(clock);
	const ended = new AbortController();
	onTestFinished(() => ended.abort());

	/** Advances the clock in steps, so that the chores can complete their reads in between. */
	async function advance(ms: number): Promise<void> {
		for (let leftMs = ms; leftMs > 0; leftMs -= pollMs) {
			await clock.advanceAsync(Math.min(leftMs, pollMs));
			await new Promise((resolve) => setTimeout(resolve, 1));
		}
	}

	/** Ends just after an idle tick, so that the next one cannot find a change in time. */
	async function rest(): Promise<void> {
		await advance(60_100 - (clock.monotonicMs() % 30_000));
		expect(activity.isIdle).toBe(true);
	}

	async function expectNoticed(hasNoticed: () => boolean): Promise<void> {
		await expect.poll(() => activity.isIdle, { interval: 5, timeout: 20_000 }).toBe(false);
		await advance(pollMs);
		await expect.poll(hasNoticed, { interval: 5, timeout: 20_000 }).toBe(true);
	}

	return { clock, activity, signal: ended.signal, advance, rest, expectNoticed };
}

function startMachine(root: string, { clock, activity, signal }: ReturnType<typeof createWorld>): Machine {
	const config = routesConfig({ config: join(root, "haproxy.cfg"), "data-dir": root, partials: join(root, "user") });
	const machine = new Machine(config, false, { clock, activity, log: silentLogger, onChange() {} });
	void machine.run(signal);
	return machine;
}

const ca = createCa({ commonName: "Root" }, { days: 100, nowMs });
function issue(days: number): string {
	const key = createKeyPair().privateKey;
	const subject = { commonName: host, dnsNames: [host] };
	const certificate = signCertificate(ca, { publicKey: exportPublicKey(key), subject, days, nowMs });
	return certificate + createPrivateKey(key).export({ type: "pkcs8", format: "pem" });
}

describe.each(Object.entries(changes))("an idle balancer notices %s within one poll", (_, [create, change]) => {
	it("of a partial", async () => {
		const [files, world] = [createFiles(), createWorld()];
		create(files, "first");
		const machine = startMachine(files.root, world);
		await world.rest();

		const before = machine.state.partials.checksum;
		change(files, "the second");
		await world.expectNoticed(() => machine.state.partials.checksum !== before);
	});

	it("of a certificate", async () => {
		const [files, world] = [createFiles(), createWorld()];
		const { clock, activity, signal } = world;
		create(files, issue(10));

		const client = createClient({ address: `unix://${files.root}/no-agent` });
		const settings = {
			dataDir: files.path("data/."),
			keyFile: files.path("key"),
			dir: files.path("user"),
			acme: undefined,
		};
		const deps = { client, clock, activity, random: fakeRandom(1), log: silentLogger, onChange() {} };
		const certificates = createCertificates(settings, deps);
		onTestFinished(() => client.close());
		certificates.setHosts(new Set([host]));
		await certificates.start();
		void certificates.run(signal);
		await world.rest();

		const notAfterMs = () => certificates.state().certificates.get(host)?.notAfterMs ?? 0;
		const before = notAfterMs();
		change(files, issue(20));
		await world.expectNoticed(() => notAfterMs() > before);
	});
});

it("keeps watching after a file has been replaced", async () => {
	const [files, world] = [createFiles(), createWorld()];
	files.write("elsewhere/first", "first");
	linkSync(files.path("elsewhere/first"), files.path("user/a.tpl"));
	const machine = startMachine(files.root, world);
	await world.rest();

	files.write("elsewhere/second", "second");
	linkSync(files.path("elsewhere/second"), files.path("elsewhere/new"));
	files.rename("elsewhere/new", "user/a.tpl");
	await world.expectNoticed(() => true);
	await world.rest();

	const before = machine.state.partials.checksum;
	files.write("elsewhere/second", "the third");
	await world.expectNoticed(() => machine.state.partials.checksum !== before);
});

it("keeps polling a directory that has too many files to watch", async () => {
	const [files, world] = [createFiles(), createWorld()];
	for (let count = 0; count <= 500; count++) files.write(`user/${count}.lst`, "");
	const machine = startMachine(files.root, world);
	await world.advance(12_100);

	files.write("user/new.tpl", "");
	await world.advance(pollMs);
	expect([machine.state.partials.files.includes("new.tpl"), world.activity.isIdle]).toEqual([true, true]);
});
