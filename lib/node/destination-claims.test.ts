import { mkdirSync, mkdtempSync, renameSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { DestinationClaims } from "./destination-claims.ts";

function prepare(onPause = () => {}) {
	const dir = mkdtempSync(join(tmpdir(), "disco-claims-"));
	let nowMs = 0;
	const clock = {
		nowMs: () => nowMs,
		monotonicMs: () => nowMs,
		after(delayMs: number, callback: () => void) {
			nowMs += delayMs;
			onPause();
			const immediate = setImmediate(callback);
			return { cancel: () => clearImmediate(immediate) };
		},
	};

	const [first, second] = [new DestinationClaims(clock), new DestinationClaims(clock)];
	onTestFinished(() => {
		for (const claims of [first, second]) claims.release();
		rmSync(dir, { recursive: true });
	});
	return { dir, first, second, files: (...names: string[]) => names.map((name) => ({ path: join(dir, name) })) };
}

const refusal = { code: "DESTINATION_IN_USE", message: expect.stringContaining(`(process ${process.pid})`) };

// Destinations are claimed only on Linux.
describe.runIf(process.platform === "linux")("claims", () => {
	test("a second tool is refused, also by another path, and keeps only the claims that it had", async () => {
		const { dir, first, second, files } = prepare();
		symlinkSync(dir, join(dir, "link"));
		await first.set(files("a"));
		await second.set(files("b"));

		await expect(second.set(files("c", "link/a"))).rejects.toMatchObject(refusal);
		await expect(first.set(files("b"))).rejects.toMatchObject(refusal);
		await first.set(files("c"));
	});

	test("a reload keeps the files that stay, and frees the others", async () => {
		const { first, second, files } = prepare();
		await first.set(files("a", "b"));
		await first.set(files("a", "a"));

		await second.set(files("b"));
		await expect(second.set(files("a"))).rejects.toMatchObject(refusal);
	});

	test("a restarted tool waits for the previous one", async () => {
		const { first, second, files } = prepare(() => first.release());
		await first.set(files("a"));
		await expect(second.set(files("a"))).resolves.toBeUndefined();
	});

	test("a claim follows its directory when that is created or replaced", async () => {
		const { dir, first, second, files } = prepare();
		await first.set(files("sub/a"));

		for (const backup of ["one", "two"]) {
			mkdirSync(join(dir, "sub"));
			await Promise.all([first.renew(join(dir, "sub/a")), first.renew(join(dir, "sub/a"))]);
			await expect(second.set(files("sub/a"))).rejects.toMatchObject(refusal);
			renameSync(join(dir, "sub"), join(dir, backup));
		}
	});

	test("two tools may fill one pattern with different items", async () => {
		const { dir, first, second } = prepare();
		const path = join(dir, "{{ .Name }}.conf");
		await first.set([{ path, items: "services" }]);

		await second.set([{ path, items: "nodes" }]);
		await expect(second.set([{ path, items: "services" }])).rejects.toMatchObject(refusal);
	});
});
