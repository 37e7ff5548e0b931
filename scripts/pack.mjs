// Builds the package for `npm pack` and for installs from a git URL: the built programs, and a package.json without
// dependencies, because the programs are bundled.
//
//   pack.mjs prepare   npm runs it after `npm ci` in a checkout (nothing to do) and before it packs a directory
//   pack.mjs restore   puts the checkout's own package.json back after packing
//
// `bundleDependencies` in package.json keeps npm from fetching the dependencies when it installs from a git URL,
// because npm reads the list of dependencies before it runs `prepare`.
import { execFileSync } from "node:child_process";
import {
	existsSync,
	lstatSync,
	mkdirSync,
	readFileSync,
	realpathSync,
	renameSync,
	rmSync,
	symlinkSync,
	unlinkSync,
	writeFileSync,
} from "node:fs";
import { join } from "node:path";

const manifest = "package.json";
const manifestBackup = ".package.json.kept";
const windows = process.platform === "win32";

/** Restores package.json, also after an earlier run was interrupted. */
function restore() {
	if (existsSync(manifestBackup)) renameSync(manifestBackup, manifest);
}

/**
 * Replaces a symlink that is about to dangle with an empty directory, which npm fills afterwards. `npm install -g URL`
 * also installs the build tools of its temporary clone with `-g`. That puts a link to the clone where the package
 * belongs, and npm then removes the clone.
 */
function replaceLinkToClone() {
	const { npm_config_global: global, npm_config_prefix: prefix } = process.env;
	if (global !== "true" || prefix === undefined) return;

	const { name } = JSON.parse(readFileSync(manifest, "utf8"));
	const link = join(prefix, windows ? "" : "lib", "node_modules", name);
	const isOurs = lstatSync(link, { throwIfNoEntry: false })?.isSymbolicLink() && realpathSync(link) === process.cwd();
	if (!isOurs) return;

	unlinkSync(link);
	mkdirSync(link);
}

function installBuildTools() {
	// Tests set this variable to the `node_modules` of their checkout, because installing takes longer than everything
	// else here.
	const installed = process.env.DISCO_BUILD_TOOLS;
	if (installed !== undefined) {
		rmSync("node_modules", { recursive: true, force: true });
		symlinkSync(installed, "node_modules");
		return;
	}

	// npm passes the options of the user's installation on as variables. These are invalid for a project.
	const global = /^npm_config_(global|location|prefix|local_prefix|global_prefix|globalconfig|allow_scripts)$/i;
	const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !global.test(name)));

	// The build needs esbuild and its optional binary, even with NODE_ENV=production or --omit.
	const options = ["--include=dev", "--include=optional", "--ignore-scripts", "--no-audit", "--no-fund"];
	execFileSync("npm", ["ci", ...options], { stdio: "inherit", env, shell: windows });
}

function buildPackage() {
	if (!existsSync("node_modules/esbuild")) installBuildTools();
	// Tests set this variable, because they have built dist/ already.
	if (process.env.DISCO_BUILT !== "1") execFileSync(process.execPath, ["scripts/build.mjs"], { stdio: "inherit" });

	const text = readFileSync(manifest, "utf8");
	const { dependencies, bundleDependencies, devDependencies, allowScripts, scripts, ...published } = JSON.parse(text);
	writeFileSync(manifestBackup, text);
	writeFileSync(manifest, `${JSON.stringify(published, undefined, "\t")}\n`);
}

restore();
if (process.argv[2] === "prepare") {
	replaceLinkToClone();
	// npm sets this to the directory when it packs it.
	const packed = process.env.npm_package_resolved;
	if (packed && packed !== "null") buildPackage();
}
