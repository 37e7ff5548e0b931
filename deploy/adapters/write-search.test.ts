import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { expect, it, onTestFinished } from "vitest";
import type { Container } from "../plan/container.ts";
import { describeSearch, parseSearchResult, searchScript } from "./write-search.ts";

const hour = 3_600;

/** The kernel dates files with a coarse clock, which lags by up to ten milliseconds. */
const tickMs = 25;

/** Creates a volume, and returns it with a time after its last change. */
async function oldVolume() {
	const volume = mkdtempSync(join(tmpdir(), "disco-search-"));
	onTestFinished(() => rmSync(volume, { recursive: true }));

	const file = join(volume, "tables/orders");
	mkdirSync(join(volume, "tables"));
	writeFileSync(file, "");

	const sinceMs = Date.now() + tickMs;
	await setTimeout(2 * tickMs);
	return { volume, file, sinceMs };
}

function search(paths: readonly string[], sinceMs: number, limitMs = 60_000) {
	const { status } = spawnSync(process.execPath, ["-e", searchScript, String(sinceMs), String(limitMs), ...paths]);
	return parseSearchResult(status ?? undefined);
}

it("finds a changed file in any mount, and a deleted one", async () => {
	const [other, { volume, file, sinceMs }] = [await oldVolume(), await oldVolume()];
	expect(search([other.volume, volume], sinceMs)).toBe("unwritten");

	writeFileSync(file, "row");
	expect(search([other.volume, volume], sinceMs)).toBe("written");
	expect(search([file], sinceMs)).toBe("written");

	rmSync(other.file);
	expect(search([other.volume], sinceMs)).toBe("written");
});

it("finds a file that was replaced by a copy with an old date, as by cp -a", async () => {
	const { volume, file, sinceMs } = await oldVolume();
	writeFileSync(file, "row");
	utimesSync(file, new Date(), Date.now() / 1_000 - hour);
	expect(search([volume], sinceMs)).toBe("written");
});

it("does not count a file that is only read", async () => {
	const { volume, file, sinceMs } = await oldVolume();
	expect(readFileSync(file, "utf8")).toBe("");
	expect(search([volume], sinceMs)).toBe("unwritten");
});

it("does not count a file that was dated into the future before the start", async () => {
	const { volume, file } = await oldVolume();
	utimesSync(file, new Date(), Date.now() / 1_000 + hour);
	expect(search([volume], statSync(file).ctimeMs + 5_000)).toBe("unwritten");
});

it("has no result after its time limit", async () => {
	const { volume, sinceMs } = await oldVolume();
	expect(search([volume], sinceMs, 0)).toBe("unknown");
});

it("mounts only what the container can write to, and all of it read-only", () => {
	const Mounts = [
		{ Type: "volume", Name: "shop_data", Destination: "/data", RW: true },
		{ Type: "bind", Source: "/host_mnt/srv/uploads", Destination: "/usr/local", RW: true },
		{ Type: "bind", Source: "/srv/settings", Destination: "/settings", RW: false },
		{ Type: "tmpfs", Destination: "/tmp", RW: true },
	];
	const container = { Mounts, HostConfig: { Binds: ["/srv/uploads:/usr/local:rw"] } } as unknown as Container;

	expect(describeSearch(container, { image: "disco-edge", sinceMs: 0, limitMs: 0 })).toMatchObject({
		HostConfig: {
			NetworkMode: "none",
			Mounts: [
				{ Type: "volume", Source: "shop_data", Target: "/search/0", ReadOnly: true },
				{ Type: "bind", Source: "/srv/uploads", Target: "/search/1", ReadOnly: true },
				{ Type: "tmpfs" },
			],
		},
	});
});
