import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { parseProject } from "./plan/project.ts";
import { Redactor } from "./redactor.ts";
import { readSecretFiles } from "./secret-files.ts";

it.each(["tok_9f8e7d6c\n", "TOKEN=tok_9f8e7d6c\r\n", '{"token": "tok_9f8e7d6c", "n": 1}'])(
	"hides the secret in %j",
	(text) => {
		const directory = mkdtempSync(join(tmpdir(), "disco-secret-"));
		onTestFinished(() => rmSync(directory, { recursive: true }));
		writeFileSync(join(directory, "api"), text);

		const secrets = { api: { file: join(directory, "api") }, remote: { file: join(directory, "missing") } };
		const redactor = new Redactor();
		redactor.add(readSecretFiles(parseProject(JSON.stringify({ name: "shop", services: { web: {} }, secrets }))));

		expect(redactor.redact("bad token tok_9f8e7d6c")).not.toContain("9f8e");
	},
);
