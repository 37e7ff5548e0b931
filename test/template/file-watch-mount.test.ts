import { mkdirSync } from "node:fs";
import { resolve } from "node:path";
import { expect, test } from "vitest";
import { succeed } from "../support/programs.ts";
import { scratchDir } from "../support/scratch.ts";

test("a directory is watched again after a disk was mounted over it", async () => {
	const dir = scratchDir();
	mkdirSync(dir.path("certs"));
	dir.write(
		"watch.mjs",
		`import { execFileSync } from "node:child_process";
		import { writeFileSync } from "node:fs";
		import { FileWatch } from ${JSON.stringify(resolve("lib/node/file-watch.ts"))};

		const deadline = setTimeout(() => console.log("unnoticed"), 20_000);
		const files = new FileWatch([process.argv[2]], () => (console.log("noticed"), clearTimeout(deadline)));
		files.arm();
		execFileSync("mount", ["-t", "tmpfs", "tmpfs", process.argv[2]]);
		files.arm();
		writeFileSync(process.argv[2] + "/a.pem", "");`,
	);

	const script = ["--import", "tsx", dir.path("watch.mjs"), dir.path("certs")];
	expect((await succeed("unshare", ["--mount", process.execPath, ...script])).trim()).toBe("noticed");
});
