import { expect, it } from "vitest";
import { createLogger } from "../../lib/log/index.ts";
import { formatCommand, logRendered } from "./progress-log.ts";

it("logs a line for each file, and one line for many files", () => {
	const lines: string[] = [];
	const clock = { nowMs: () => 0, monotonicMs: () => 0, after: () => ({ cancel: () => {} }) };
	const log = createLogger({ level: "info", clock, write: (line) => lines.push(line.slice(33)) });
	logRendered(log, ["/a", "/b"]);
	logRendered(
		log,
		Array.from({ length: 300 }, (_, at) => `/sites/${at}`),
	);
	expect(lines).toEqual(["rendered /a\n", "rendered /b\n", "rendered 300 files, including /sites/0\n"]);
});

it("shows commands without their arguments", () => {
	expect(formatCommand({ argv: ["nginx", "-s", "reload"] })).toBe("nginx ...");
	expect(formatCommand({ text: `echo ${"x".repeat(500)}` })).toBe("echo ...");
});
