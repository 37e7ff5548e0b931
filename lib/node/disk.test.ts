import { mkdtemp, readFile, rm, stat } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeEach, describe, expect, it } from "vitest";
import type { Disk } from "../env/index.ts";
import { FakeDisk, fakeRandom } from "../env/testing/index.ts";
import { nodeDisk } from "./index.ts";

const bytes = (text: string) => new TextEncoder().encode(text);
const text = (content: Uint8Array | undefined) =>
	content === undefined ? undefined : new TextDecoder().decode(content);

const made: string[] = [];
const implementations = [
	{ name: "fake", make: async () => ({ disk: new FakeDisk() as Disk, root: "/data" }) },
	{
		name: "node",
		make: async () => {
			const root = await mkdtemp(join(tmpdir(), "disco-disk-"));
			made.push(root);
			return { disk: nodeDisk, root };
		},
	},
];
afterAll(() => Promise.all(made.map((root) => rm(root, { recursive: true, force: true }))));

describe.each(implementations)("$name disk", ({ make }) => {
	let disk: Disk;
	let dir: string;
	beforeEach(async () => {
		const { disk: fresh, root } = await make();
		disk = fresh;
		dir = `${root}/raft/deep`;
		await disk.makeDir(dir);
	});

	it("has nothing at first", async () => {
		expect(await disk.read(`${dir}/none`)).toBeUndefined();
		expect(await disk.list(dir)).toEqual([]);
		expect(await disk.list(`${dir}/none`)).toEqual([]);
		await disk.remove(`${dir}/none`);
		await disk.makeDir(dir);
	});

	it("replaces whole files", async () => {
		await disk.writeAtomic(`${dir}/f`, bytes("long content"));
		await disk.writeAtomic(`${dir}/f`, bytes("short"), 0o644);
		expect(text(await disk.read(`${dir}/f`))).toBe("short");
		expect(await disk.list(dir)).toEqual(["f"]);
	});

	it("appends, truncates, and goes on where it was closed", async () => {
		const file = await disk.openAppend(`${dir}/log`);
		expect(file.sizeBytes).toBe(0);
		await file.append([bytes("one "), bytes(""), bytes("two ")]);
		await file.append([]);
		await file.sync();
		expect(file.sizeBytes).toBe(8);

		await file.truncate(4);
		await file.append([bytes("three")]);
		await file.close();
		await file.close();

		const again = await disk.openAppend(`${dir}/log`);
		expect(again.sizeBytes).toBe(9);
		await again.append([bytes("!")]);
		await again.sync();
		await again.close();
		expect(text(await disk.read(`${dir}/log`))).toBe("one three!");
	});

	it("appends synced, between other appends", async () => {
		const file = await disk.openAppend(`${dir}/log`);
		await file.append([bytes("one ")]);
		await file.appendSynced([bytes("two "), bytes("three ")]);
		await file.appendSynced([]);
		expect(file.sizeBytes).toBe(14);
		await file.truncate(8);
		await file.appendSynced([bytes("four ")]);
		await file.append([bytes("five")]);
		await file.close();
		expect(text(await disk.read(`${dir}/log`))).toBe("one two four five");
	});

	it("accepts many chunks in one call", async () => {
		const file = await disk.openAppend(`${dir}/log`);
		await file.append(Array.from({ length: 3000 }, (_, at) => bytes(`${at},`)));
		await file.close();
		expect(text(await disk.read(`${dir}/log`))).toBe(Array.from({ length: 3000 }, (_, at) => `${at},`).join(""));
	});

	it("lists in order, renames over, removes", async () => {
		for (const name of ["b", "a", "c"]) await disk.writeAtomic(`${dir}/${name}`, bytes(name));
		await disk.rename(`${dir}/b`, `${dir}/c`);
		await disk.remove(`${dir}/a`);
		expect(await disk.list(dir)).toEqual(["c"]);
		expect(text(await disk.read(`${dir}/c`))).toBe("b");
		await expect(disk.rename(`${dir}/none`, `${dir}/x`)).rejects.toMatchObject({ code: "ENOENT" });
	});

	it("returns bytes that no other code modifies", async () => {
		const content = bytes("mine");
		await disk.writeAtomic(`${dir}/f`, content);
		content.fill(0);
		const read = await disk.read(`${dir}/f`);
		read?.fill(1);
		expect(text(await disk.read(`${dir}/f`))).toBe("mine");
	});
});

describe("the Node disk", () => {
	it("restricts files and directories to their owner", async () => {
		const root = await mkdtemp(join(tmpdir(), "disco-disk-"));
		made.push(root);
		await nodeDisk.makeDir(`${root}/d`);
		await (await nodeDisk.openAppend(`${root}/d/log`)).close();
		await nodeDisk.writeAtomic(`${root}/d/f`, bytes("x"));
		const modes = await Promise.all(
			["d", "d/log", "d/f"].map(async (name) => (await stat(join(root, name))).mode & 0o777),
		);
		expect(modes).toEqual([0o700, 0o600, 0o600]);
		expect(await readFile(join(root, "d/f"), "utf8")).toBe("x");
	});
});

it("the Node disk reserves space while small pieces are appended, and releases it", async () => {
	const root = await mkdtemp(join(tmpdir(), "disco-disk-"));
	made.push(root);
	const path = `${root}/log`;
	const file = await nodeDisk.openAppend(path);
	await file.append([bytes("head ")]);
	await file.sync();
	for (let number = 0; number < 30; number++) await file.appendSynced([bytes(`${number} `.padStart(10_000))]);

	const { size } = await stat(path);
	expect(size).toBeGreaterThan(file.sizeBytes);
	// This write is larger than the remaining space.
	await file.appendSynced([new Uint8Array(size - file.sizeBytes + 1).fill(65)]);
	await file.append([bytes("end")]);
	await file.close();

	const found = (await readFile(path)).toString("latin1");
	expect(found.length).toBe(file.sizeBytes);
	expect(found).toMatch(/^head +0 +1 +2 .* 29 A+end$/);
});

describe("a crash of the fake disk", () => {
	it("never takes synced bytes, and leaves at most what was written", async () => {
		for (let seed = 0; seed < 200; seed++) {
			const disk = new FakeDisk();
			const file = await disk.openAppend("log");
			await file.append([bytes("synced ".repeat(100))]);
			await file.sync();
			await file.append([bytes("unsynced ".repeat(300))]);
			const left = text(await disk.crash(fakeRandom(seed)).read("log")) ?? "";
			expect(left.startsWith("synced ".repeat(100))).toBe(true);
			expect(left.length).toBeLessThanOrEqual(700 + 2700);
		}
	});

	it("randomly keeps or loses a write in flight, and never acknowledges it", async () => {
		const outcomes = new Set<string | undefined>();
		for (let seed = 0; seed < 20; seed++) {
			let slow = false;
			const disk = new FakeDisk({ delay: () => (slow ? new Promise(() => undefined) : Promise.resolve()) });
			await disk.writeAtomic("f", bytes("old"));
			slow = true;
			let answered = false;
			void disk.writeAtomic("f", bytes("new")).then(() => {
				answered = true;
			});
			const found = disk.crash(fakeRandom(seed));
			slow = false;
			outcomes.add(text(await found.read("f")));
			expect(answered).toBe(false);
		}
		expect([...outcomes].sort()).toEqual(["new", "old"]);
	});
});
