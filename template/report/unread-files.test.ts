import { mkdirSync, realpathSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, it } from "vitest";
import { scratchDir } from "../../test/support/scratch.ts";
import { listConfigFiles, type ProxyKind } from "../dependencies/local-proxy.ts";
import { watchUnreadFiles } from "./unread-files.ts";

const texts = { haproxy: "backend api\n", nginx: "server {\n}\n" };

/** Writes a running proxy's main file, and later the generated one. */
function generate(kind: ProxyKind, name: string, { includes = "", text = texts[kind], isMounted = false } = {}) {
	const dir = realpathSync(scratchDir().path());
	const [main, file] = [join(dir, "proxy/main.cfg"), join(dir, name)];
	const write = (path: string, content: string) => {
		mkdirSync(dirname(path), { recursive: true });
		writeFileSync(path, content);
	};

	write(main, texts[kind] + includes);
	// The times of files are coarse.
	do write(file, text);
	while (file !== main && statSync(file).ctimeMs <= statSync(main).ctimeMs);

	const paths = [main];
	const proxy = {
		isLocal: true,
		paths,
		listFiles: () => listConfigFiles(kind, paths),
		hasMounted: () => isMounted,
		workerAgeMs: () => time.workerAgeMs,
	};
	const time = { nowMs: 0, searches: 0, workerAgeMs: 0 };
	const watch = watchUnreadFiles(
		[file],
		{ monotonicMs: () => time.nowMs, nowMs: () => statSync(file).mtimeMs + time.nowMs },
		(wanted) => {
			time.searches++;
			return wanted === kind ? [proxy] : [];
		},
	);
	watch.noteChange();
	return { watch, main, file, paths, proxy, time, write };
}

it.each([
	["haproxy", "proxy/mian.cfg", {}],
	["nginx", "proxy/mian.cfg", {}],
	["nginx", "proxy/conf.d/api.cfg", { includes: "include conf.d/*.conf;" }],
] as const)("reports that %s does not read %s, until it does", (kind, name, options) => {
	const { watch, main, file, paths, time } = generate(kind, name, options);
	expect(watch.problem()).toContain(`${kind} loads ${main}, and not ${file};`);

	paths.push(file);
	time.nowMs += 5_000;
	expect(watch.problem()).toBeUndefined();
});

it.each([
	["the main file", "haproxy", "proxy/main.cfg", {}],
	["an included file", "nginx", "proxy/conf.d/api.conf", { includes: "include conf.d/*.conf;" }],
	["a file that a pattern may include", "nginx", "proxy/a/api.conf", { includes: "include */*.conf;" }],
	["a file that a class may include", "nginx", "proxy/conf.d/1.conf", { includes: "include conf.d/[0-9]*.conf;" }],
	["a map", "haproxy", "proxy/hosts.map", { text: "shop.example.com api\n" }],
	["a file in another directory", "nginx", "other/nginx.conf", {}],
	["a file that a container has mounted", "nginx", "proxy/docker.conf", { isMounted: true }],
] as const)("does not report %s", (_, kind, name, options) => {
	expect(generate(kind, name, options).watch.problem()).toBeUndefined();
});

it("does not report a file that a command has converted, also after a later change of its servers", () => {
	const { watch, main, file, proxy, write } = generate("haproxy", "proxy/main.cfg.in");
	write(main, "backend converted\n");
	do write(file, "backend api\n  server a\n");
	while (statSync(file).ctimeMs <= statSync(main).ctimeMs);

	const afterReload = watchUnreadFiles([file], { monotonicMs: () => 0, nowMs: () => 0 }, () => [proxy]);
	for (const each of [watch, afterReload]) {
		each.noteChange();
		expect(each.problem()).toBeUndefined();
	}
});

it("lists no processes at rest, and once for a burst of changes", () => {
	const { watch, time } = generate("haproxy", "proxy/main.cfg");
	for (const _ of [1, 2, 3]) {
		watch.noteChange();
		watch.problem();
	}
	expect(time.searches).toBe(1);

	for (const _ of [1, 2, 3]) {
		time.nowMs += 5_000;
		watch.problem();
	}
	expect(time.searches).toBe(2);
});

it("reports an nginx whose workers are older than its file, after the time for a reload and until the next one", () => {
	const { watch, file, time } = generate("nginx", "proxy/api.conf", { includes: "include api.conf;" });
	const problemAt = (nowMs: number, workerAgeMs: number) => {
		Object.assign(time, { nowMs, workerAgeMs });
		return watch.problem();
	};

	expect(problemAt(1_000, 60_000)).toBeUndefined();
	expect(problemAt(11_000, 70_000)).toContain(`nginx has not loaded the new ${file};`);
	expect(problemAt(16_000, 1_000)).toBeUndefined();
});
