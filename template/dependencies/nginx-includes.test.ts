import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { listNginxFiles } from "./nginx-includes.ts";

test.each([
	["nginx.conf", true],
	["conf.d/api.conf", true],
	["elsewhere/site", true],
	["conf.d/api.txt", false],
	["docker/upstreams.conf", false],
])("nginx reads %s: %s", (name, isRead) => {
	const dir = realpathSync(mkdtempSync(join(tmpdir(), "disco-includes-")));
	onTestFinished(() => rmSync(dir, { recursive: true }));
	const files = {
		[name]: "",
		"nginx.conf": `http { include conf.d/*.conf;\n# include docker/*.conf;\ninclude "${dir}/enabled/*"; }`,
		"conf.d/loop.conf": "include nginx.conf; include missing;",
		"enabled/.keep": "",
	};
	for (const [path, text] of Object.entries(files)) {
		mkdirSync(dirname(join(dir, path)), { recursive: true });
		writeFileSync(join(dir, path), text);
	}
	symlinkSync(join(dir, "elsewhere/site"), join(dir, "enabled/link"));

	expect(listNginxFiles(join(dir, "nginx.conf")).paths.includes(join(dir, name))).toBe(isRead);
});
