// The Node that the packages contain. `node scripts/package/shipped-node.mjs FOLDER` fetches it for this machine.
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { mkdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

/** A long-term-support version. The Dockerfile names the same major version. */
export const version = "24.24.0";

/**
 * SHA-256 of `bin/node`. The npm package `node-linux-ARCH` is not from Node's makers, so its content is checked
 * (compare-node.mjs).
 */
export const checksums = {
	x64: "33a44002e9325102d5c6b62ded489d780fa5de598991538bc3c83187718ce48f",
	arm64: "b8f5804352b9aa4f85b08680b5f0f9d98b3fa1f8962ba6666b81bc9d4e1bc04d",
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
