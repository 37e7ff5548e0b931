// Fails unless the Node that we ship is the one in Node's own archives: compare-node.mjs URL, where URL is the
// directory of Node's releases.
import { execFileSync } from "node:child_process";
import { hash } from "node:crypto";
import { checksums, version } from "./shipped-node.mjs";

async function download(file) {
	const url = `${process.argv[2]}/v${version}/${file}`;
	const response = await fetch(url);
	if (!response.ok) throw new Error(`${url} returned status ${response.status}`);
	return Buffer.from(await response.arrayBuffer());
}

const published = (await download("SHASUMS256.txt")).toString().split("\n");

for (const [architecture, shipped] of Object.entries(checksums)) {
	const name = `node-v${version}-linux-${architecture}`;
	const archive = await download(`${name}.tar.gz`);
	if (!published.includes(`${hash("sha256", archive)}  ${name}.tar.gz`))
		throw new Error(`${name}.tar.gz does not match SHASUMS256.txt`);

	const program = execFileSync("tar", ["-xzOf", "-", `${name}/bin/node`], { input: archive, maxBuffer: 2 ** 30 });
	const official = hash("sha256", program);
	if (official !== shipped) throw new Error(`${name}/bin/node has the checksum ${official}, but we ship ${shipped}`);
	console.log(`${name} is the Node that we ship`);
}
