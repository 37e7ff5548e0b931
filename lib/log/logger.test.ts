import { expect, it } from "vitest";
import { FakeClock } from "../env/testing/index.ts";
import { createLogger, type LogFormat } from "./index.ts";

function logOf(format: LogFormat = "text") {
	const lines: string[] = [];
	const logger = createLogger({
		level: "info",
		clock: new FakeClock(),
		write: (line) => void lines.push(line),
		module: "agent",
		format,
	});
	return { lines, logger };
}

it("uses the level of the longest name that contains a module", () => {
	const { lines, logger } = logOf();
	const raft = logger.named("agent.raft.log");
	logger.setLevel(
		"error",
		new Map([
			["agent.raft", "debug"],
			["agent.raft.log", "warn"],
		]),
	);
	raft.info("hidden");
	raft.warn("shown");
	logger.named("agent.raft").debug("shown, too");
	logger.named("agent.rafting").warn("hidden");

	expect(lines.map((line) => line.replace(/^\S+ \[\w+\] +/, ""))).toEqual([
		"agent.raft.log: shown\n",
		"agent.raft: shown, too\n",
	]);
	expect([raft.isLevelEnabled?.("info"), logger.isLevelEnabled?.("warn")]).toEqual([false, false]);

	logger.setLevel("info");
	expect(raft.isLevelEnabled?.("info")).toBe(true);
});

it("writes objects that Elasticsearch and Loki read without rules", () => {
	const { lines, logger } = logOf("ecs");
	logger.named("agent.http").warn("two\nlines", { count: 2, isLast: true, left: undefined });
	expect(JSON.parse(lines.join(""))).toEqual({
		"@timestamp": expect.stringMatching(/^\d{4}-.*Z$/),
		"log.level": "warn",
		level: "warn",
		"log.logger": "agent.http",
		"ecs.version": "1.6.0",
		message: "two\nlines",
		labels: { count: "2", isLast: "true" },
	});
});

it("keeps foreign text on one line, and out of the terminal's control", () => {
	const { lines, logger } = logOf();
	logger.info("a\x1b[2J\r\nb", { name: "\x1b[31m" });
	expect(lines[0]).toContain("a\\x1b[2J\\r\\nb: name=\\x1b[31m\n");
});

it("continues after a line could not be written", () => {
	const lines: string[] = [];
	const write = (line: string) => {
		if (line.includes("lost")) throw new Error("no space left on device");
		lines.push(line);
	};
	const logger = createLogger({ level: "info", clock: new FakeClock(), write });
	logger.info("lost");
	logger.info("kept");
	expect(lines).toEqual([expect.stringContaining("kept")]);
});

it("cuts a message or a field that quotes a whole file", () => {
	const { lines, logger } = logOf();
	logger.info("m".repeat(5_000_000), { error: "e".repeat(5_000_000), count: 2 });
	expect(lines[0]?.length).toBeLessThan(140_000);
	expect(lines[0]).toMatch(/m\.\.\. \(cut after 65536 of 5000000 characters\): error="e+\.\.\. \(cut.* count=2\n$/);
});
