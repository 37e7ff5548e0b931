// Builds Linux packages that include Node: `npm run package [-- x64|arm64 ...]` writes packages/disco_VERSION_ARCH.deb
// and packages/disco-VERSION-linux-ARCH.tar.gz, and prints their sizes. The Node binary comes from the npm registry.
// `.deb` files need Debian's dpkg-deb; without it, only the archives are built.
import { execFileSync, spawnSync } from "node:child_process";
import {
	chmodSync,
	cpSync,
	mkdirSync,
	mkdtempSync,
	readdirSync,
	readFileSync,
	rmSync,
	statSync,
	symlinkSync,
	writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { fetchNode } from "./shipped-node.mjs";

const architectures = { x64: "amd64", arm64: "arm64" };
const programs = ["disco", "disco-registrator", "disco-template", "disco-env"];

/**
 * Compressing the packages takes a minute. With this variable, which tests set, only the Debian package is made, and
 * not compressed.
 */
const isQuick = process.env.DISCO_PACKAGE_COMPRESSION === "none";

const here = dirname(fileURLToPath(import.meta.url));
const root = resolve(here, "../..");
const output = join(root, "packages");
const { version, description, license } = JSON.parse(readFileSync(join(root, "package.json"), "utf8"));
const work = mkdtempSync(join(tmpdir(), "disco-package-"));

const wanted = process.argv.slice(2);
for (const architecture of wanted) {
	if (!(architecture in architectures)) {
		console.error(`package: unknown architecture ${architecture}; use ${Object.keys(architectures).join(" or ")}`);
		process.exit(2);
	}
}

try {
	if (process.env.DISCO_BUILT !== "1")
		execFileSync(process.execPath, ["scripts/build.mjs"], { cwd: root, stdio: "inherit" });
	mkdirSync(output, { recursive: true });
	for (const architecture of wanted.length > 0 ? wanted : Object.keys(architectures)) {
		const runtime = join(work, `node-${architecture}`);
		fetchNode(architecture, runtime);
		if (!isQuick) report(makeArchive(architecture, runtime));
		if (spawnSync("dpkg-deb", ["--version"]).status === 0) report(makeDeb(architecture, runtime));
		else console.error("package: dpkg-deb is not installed, so no .deb was made");
	}
} finally {
	rmSync(work, { recursive: true, force: true });
}

function report(file) {
	console.log(`${(statSync(file).size / 1e6).toFixed(1)} MB  ${file}`);
}

/** Regenerates the code cache for the bundled Node, which is possible only on the same architecture. */
function storeCompiled(library, architecture) {
	const files = readdirSync(join(library, "dist")).filter((file) => file.endsWith(".compiled"));
	for (const file of files) rmSync(join(library, "dist", file));
	if (architecture !== process.arch) return;
	execFileSync(join(library, "node"), [join(library, "dist/disco.compile.js")], { stdio: "inherit" });
}

/** Fills LIB with the programs, their parts, Node and the examples that `disco dev` uses. */
function fillLibrary(library, runtime, architecture) {
	mkdirSync(join(library, "dist"), { recursive: true });
	const isPart = (file) => programs.some((program) => file === `${program}.js` || file.startsWith(`${program}.`));

	for (const file of readdirSync(join(root, "dist")).filter(isPart)) {
		cpSync(join(root, "dist", file), join(library, "dist", file));
	}

	cpSync(join(root, "dist/ui"), join(library, "dist/ui"), { recursive: true });
	cpSync(join(runtime, "bin/node"), join(library, "node"));
	chmodSync(join(library, "node"), 0o755);
	cpSync(join(root, "dist/package.json"), join(library, "dist/package.json"));
	storeCompiled(library, architecture);
	cpSync(join(runtime, "LICENSE"), join(library, "LICENSE.node"));
	cpSync(join(root, "LICENSE"), join(library, "LICENSE"));
	cpSync(join(root, "examples"), join(library, "examples"), {
		recursive: true,
		filter: (path) => !path.endsWith(".test.ts"),
	});
	writeFileSync(join(library, "package.json"), `${JSON.stringify({ name: "disco", version, type: "module" })}\n`);
}

/** Writes a launcher for each program, which runs it with the Node in `library`. */
function writeLaunchers(dir, library) {
	mkdirSync(dir, { recursive: true });
	for (const program of programs) {
		const text = `#!/bin/sh\nexec ${library}/node ${library}/dist/${program}.js "$@"\n`;
		writeFileSync(join(dir, program), text, { mode: 0o755 });
	}
}

/**
 * Writes the completion scripts under `share`. Debian's zsh uses different directories for packaged and local ones.
 */
function writeCompletions(share, zshDir) {
	const files = {
		bash: "bash-completion/completions/disco",
		zsh: `zsh/${zshDir}/_disco`,
		fish: "fish/vendor_completions.d/disco.fish",
	};
	for (const [shell, file] of Object.entries(files)) {
		mkdirSync(dirname(join(share, file)), { recursive: true });
		writeFileSync(
			join(share, file),
			execFileSync(process.execPath, [join(root, "dist/disco.js"), "completion", shell]),
		);
	}
}

/** Copies the pages for users. The internals are only in the repository. */
function copyDocuments(dir) {
	const filter = (path) => path !== join(root, "docs/internals");
	for (const file of ["README.md", "CHANGELOG.md", "SECURITY.md", "docs"])
		cpSync(join(root, file), join(dir, file), { recursive: true, filter });
}

function makeArchive(architecture, runtime) {
	const name = `disco-${version}-linux-${architecture}`;
	const dir = join(work, name);
	fillLibrary(join(dir, "lib/disco"), runtime, architecture);
	writeLaunchers(join(dir, "bin"), '"$(dirname "$(readlink -f "$0")")"/../lib/disco');
	writeCompletions(join(dir, "share"), "site-functions");

	copyDocuments(dir);
	cpSync(join(root, "LICENSE"), join(dir, "LICENSE"));
	cpSync(join(here, "files/install.sh"), join(dir, "install.sh"));
	chmodSync(join(dir, "install.sh"), 0o755);

	const file = join(output, `${name}.tar.gz`);
	execFileSync("tar", ["--owner=0", "--group=0", "-C", work, "-czf", file, name]);
	return file;
}

function makeDeb(architecture, runtime) {
	const dir = join(work, `deb-${architecture}`);
	const put = (from, to, mode = 0o644) => {
		mkdirSync(dirname(join(dir, to)), { recursive: true });
		cpSync(join(here, "files", from), join(dir, to));
		chmodSync(join(dir, to), mode);
	};

	fillLibrary(join(dir, "usr/lib/disco"), runtime, architecture);
	writeLaunchers(join(dir, "usr/bin"), "/usr/lib/disco");
	writeCompletions(join(dir, "usr/share"), "vendor-completions");
	for (const unit of ["disco", "disco-registrator", "disco-template"])
		put(`${unit}.service`, `lib/systemd/system/${unit}.service`);
	put("agent.hcl", "etc/disco/agent.d/agent.hcl");

	// These are separate files, because dpkg interrupts an upgrade with a prompt if both the user and the package have
	// changed agent.hcl.
	const addedSettings = ["00-backup.hcl", "00-ui.hcl"];
	for (const name of addedSettings) put(name, `etc/disco/agent.d/${name}`);
	mkdirSync(join(dir, "etc/disco/template.d"));
	put("default", "etc/default/disco", 0o600);

	const documents = join(dir, "usr/share/doc/disco");
	mkdirSync(documents, { recursive: true });
	copyDocuments(documents);

	// The files in /etc refer to these old page names. Those files must not change, because dpkg would then interrupt the
	// upgrade to ask about edited ones.
	for (const [oldName, page] of Object.entries({
		cluster: "reference/cluster",
		"secure-a-cluster": "reference/security",
		operations: "reference/recovery",
	}))
		symlinkSync(`${page}.md`, join(documents, `docs/${oldName}.md`));

	writeFileSync(
		join(documents, "copyright"),
		`disco: ${license}, see /usr/lib/disco/LICENSE\nNode.js: see /usr/lib/disco/LICENSE.node\n`,
	);
	for (const script of ["preinst", "postinst", "prerm", "postrm"]) put(script, `DEBIAN/${script}`, 0o755);

	const settings = [
		...[...addedSettings, "agent.hcl"].map((name) => `/etc/disco/agent.d/${name}`),
		"/etc/default/disco",
	];
	writeFileSync(join(dir, "DEBIAN/conffiles"), `${settings.join("\n")}\n`);
	writeFileSync(join(dir, "DEBIAN/control"), control(architecture, dir));

	const file = join(output, `disco_${version}_${architectures[architecture]}.deb`);
	execFileSync("dpkg-deb", ["--root-owner-group", isQuick ? "-Znone" : "-Zxz", "--build", dir, file], {
		stdio: ["ignore", "ignore", "inherit"],
	});

	return file;
}

function control(architecture, dir) {
	const size = execFileSync("du", ["-sk", dir], { encoding: "utf8" }).split("\t")[0];
	const fields = {
		Package: "disco",
		// dpkg sorts a prerelease before its release only with a tilde.
		Version: version.replace("-", "~"),
		Architecture: architectures[architecture],
		Maintainer: "disco",
		"Installed-Size": size,
		Depends: "libc6 (>= 2.28), libstdc++6, passwd, procps, init-system-helpers",
		Recommends: "ca-certificates, nftables, iproute2",
		Suggests: "haproxy, docker.io | docker-ce",
		Section: "net",
		Priority: "optional",
		Description: description.replace(/: .*/, ""),
	};
	const lines = Object.entries(fields).map(([name, value]) => `${name}: ${value}`);

	return `${lines.join("\n")}\n ${description.replace(/^[^:]*: /, "")}\n`;
}
