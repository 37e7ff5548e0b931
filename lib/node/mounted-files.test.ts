import { expect, test } from "vitest";
import { parseMounts, sourceOf } from "./mount-table.ts";
import { MountedFiles } from "./mounted-files.ts";

const host = "1 0 8:1 / / rw\n2 1 8:2 /volumes /srv rw\n";
const file = "/srv/my site/nginx.conf";
const mountOf = (source: string, device = "8:2") => `7 0 0:9 / / rw\n8 7 ${device} ${source} /etc/nginx.conf ro\n`;
const source = "/volumes/my\\040site/nginx.conf";

function prepare() {
	const tables = new Map([[1, host]]);
	const reads: number[] = [];
	const due: (() => Promise<void>)[] = [];
	let nowMs = 0;

	const files = new MountedFiles({
		listProcesses: () => [...tables.keys()],
		namespaceOf(pid) {
			reads.push(pid);
			return tables.get(pid);
		},
		mountsOf: (pid) => parseMounts(pid === "self" ? host : (tables.get(pid) ?? "")),
		realPath: (path) => path,
		monotonicMs: () => (nowMs += 100),
		later: (_, work) => void due.push(work),
	});

	const search = async () => void (await Promise.all(due.splice(0).map((work) => work())));
	return { files, tables, reads, due, search };
}

test.each([
	["/etc/a", "8:1 /etc/a"],
	["/srv/a", "8:2 /volumes/a"],
	["/srv2/a", "8:1 /srv2/a"],
])("a mount of %s has the source %s", (path, expected) => {
	expect(sourceOf(path, parseMounts(host))).toBe(expected);
});

test("a write finds a container that has just started, and looks at no older process", async () => {
	const { files, tables, reads, due, search } = prepare();
	files.watch(file);
	await search();
	expect([files.isMounted(file), due]).toEqual([false, []]);

	tables.set(2, mountOf(source));
	reads.length = 0;
	expect([files.isMounted(file), reads]).toEqual([true, [2]]);
});

test.each([
	["its directory", mountOf("/volumes/my\\040site")],
	["a file with the same ending", mountOf(`/other${source}`)],
	["the same path on another device", mountOf(`${source}//deleted`, "8:3")],
])("a mount of %s changes nothing", async (_, table) => {
	const { files, tables, search } = prepare();
	tables.set(2, table);
	files.watch(file);
	await search();
	expect([files.isMounted(file), files.problem()]).toEqual([false, undefined]);
});

test("a mount of a replaced file is a problem until its last process has ended", async () => {
	const { files, tables, search } = prepare();
	for (const pid of [2, 3]) tables.set(pid, mountOf(`${source}//deleted`));
	files.watch(file);
	await search();

	for (const pid of [2, 3]) {
		expect(files.problem()).toContain(`process ${pid} has mounted an older copy of ${file}`);
		tables.delete(pid);
		expect(files.problem()).toBeDefined();
		await search();
	}
	expect(files.problem()).toBeUndefined();
});
