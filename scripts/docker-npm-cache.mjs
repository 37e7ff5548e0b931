// Copies the packages of package-lock.json from this machine's npm cache into another cache:
// `docker-npm-cache.mjs NPM_FOLDER CACHE`. docker-images.sh puts it into the base image, so that `npm ci` in the
// Dockerfile needs no registry. It includes the packages of earlier releases, whose images the tests also build.
// Without CACHE, it only downloads the packages that this machine's cache lacks.
import { execFileSync, spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";

const [npmDir, target] = process.argv.slice(2);
// This is the library with which npm itself reads and writes its cache.
const cacache = createRequire(join(npmDir, "package.json"))("cacache");
const npm = (args, cwd) => execFileSync("npm", args, { cwd, encoding: "utf8" }).trim();
const source = join(npm(["config", "get", "cache"]), "_cacache");
const registry = npm(["config", "get", "registry"]).replace(/\/?$/, "/");

const releases = JSON.parse(readFileSync("test/support/releases.json", "utf8"));
// Earlier releases had no disco-edge. A shallow clone has no release at all.
const commits = Object.entries(releases)
	.filter(([version]) => !["0.1.0", "0.2.0"].includes(version))
	.map(([, commit]) => commit)
	.filter((commit) => spawnSync("git", ["cat-file", "-e", commit]).status === 0);
/** Functions that read a file of this checkout or of a release. */
const checkouts = [
	(file) => readFileSync(file),
	...commits.map((commit) => (file) => execFileSync("git", ["show", `${commit}:${file}`])),
];

const lockedIn = (read) =>
	Object.entries(JSON.parse(read("package-lock.json")).packages)
		.filter(([path]) => path !== "")
		.map(([path, entry]) => ({ name: path.split("node_modules/").at(-1), ...entry }));
const locked = checkouts.flatMap(lockedIn);
const listKey = (name) => `make-fetch-happen:request-cache:${registry}${name.replace("/", "%2f")}`;
/**
 * npm requests a package's version list in one of these formats, but the cache holds only the one used last.
 */
const listFormats = ["application/vnd.npm.install-v1+json; q=1.0, application/json; q=0.8, */*", "application/json"];

let entries = await cacache.ls(source);
for (const read of checkouts) {
	if (hasAll(lockedIn(read), entries)) continue;
	download(read);
	entries = await cacache.ls(source);
}
if (target === undefined) process.exit(0);

// Native binaries of linters and test tools make up most of the cache, and the build needs only esbuild's.
const needed = locked.filter(({ name, cpu }) => cpu === undefined || name.startsWith("@esbuild/"));
const archives = new Set(needed.map(({ integrity }) => integrity));
const lists = new Map(locked.map(({ name }) => [listKey(name), name]));

for (const { key, integrity, path, metadata } of Object.values(entries)) {
	if (!archives.has(integrity) && !lists.has(key)) continue;
	const content = lists.has(key) ? lockedVersions(lists.get(key), path) : readFileSync(path);
	const forms = lists.has(key) ? listFormats.map((accept) => ({ ...metadata, reqHeaders: { accept } })) : [metadata];
	for (const form of forms) await cacache.put(join(target, "_cacache"), key, content, { metadata: form });
}

/** Returns whether the cache has every package that is not optional. Optional ones may be for other platforms. */
function hasAll(packages, found) {
	const present = new Set(Object.values(found).map(({ integrity }) => integrity));
	return packages.every(
		({ name, integrity, optional }) => optional || (listKey(name) in found && present.has(integrity)),
	);
}

/** Fills this machine's cache by installing the packages into a temporary directory. */
function download(read) {
	const dir = mkdtempSync(join(tmpdir(), "disco-npm-"));
	try {
		for (const file of ["package.json", "package-lock.json", ".npmrc"]) writeFileSync(join(dir, file), read(file));
		npm(["ci", "--ignore-scripts"], dir);
	} finally {
		rmSync(dir, { recursive: true, force: true });
	}
}

/**
 * Returns a package's list of versions with only the locked ones, because the complete lists are larger than the
 * packages.
 */
function lockedVersions(name, path) {
	const { versions } = JSON.parse(readFileSync(path, "utf8"));
	const kept = locked.filter((each) => each.name === name).map(({ version }) => [version, versions[version]]);
	return JSON.stringify({ name, "dist-tags": {}, versions: Object.fromEntries(kept) });
}
