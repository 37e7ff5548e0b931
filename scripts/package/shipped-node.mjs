// The Node that the packages contain. `node scripts/package/shipped-node.mjs FOLDER` fetches it for this machine.
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { mkdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

/** A long-term-support version. The Dockerfile names the same major version. */
const version = "24.23.0";

/**
 * SHA-256 of `bin/node`. The npm package `node-linux-ARCH` is not from Node's makers, so its content is checked
 * (CONTRIBUTING.md).
 */
const checksums = {
	x64: "20cde0b1c49e2e26eb1807a4db216f18b015dd4c94e7a04fcab6b1bbaed35ec7",
	arm64: "ebaf02f4cae1bc12b64920702fb2eb6691d96345438f4732505d6c0105c52580",
};

/** Puts `bin/node` and `LICENSE` into the folder. Throws if the program is not the expected one. */
export function fetchNode(architecture, folder) {
	const name = `node-linux-${architecture}`;
	const packed = join(folder, `${name}-${version}.tgz`);
	const program = join(folder, "bin/node");
	mkdirSync(folder, { recursive: true });
	execFileSync("npm", ["pack", "--silent", `${name}@${version}`], {
		cwd: folder,
		stdio: ["ignore", "ignore", "inherit"],
	});
	execFileSync("tar", ["-xzf", packed, "-C", folder, "--strip-components=1", "package/bin/node", "package/LICENSE"]);
	rmSync(packed);

	const checksum = createHash("sha256").update(readFileSync(program)).digest("hex");
	if (checksum === checksums[architecture]) return;
	rmSync(program);

	throw new Error(
		`the program in ${name}@${version} has the checksum ${checksum} instead of ${checksums[architecture]}`,
	);
}

if (process.argv[1] === fileURLToPath(import.meta.url)) fetchNode(process.arch, process.argv[2]);
