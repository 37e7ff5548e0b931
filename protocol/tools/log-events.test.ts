import { expect, it } from "vitest";
import { createLogger } from "../../lib/log/index.ts";
import { nodeClock } from "../../lib/node/index.ts";
import { logEvents, parseLogEvent } from "./log-events.ts";

it("recognizes the events in the lines that the logger writes", () => {
	const lines: string[] = [];
	const log = createLogger({ level: "info", clock: nodeClock, write: (line) => lines.push(line.trimEnd()) });

	log.info(`${logEvents.rendered} /tmp/haproxy.cfg`);
	log.info(`${logEvents.programStarted} haproxy -f rendered`);
	log.named("routes").info(logEvents.haproxyReloaded);
	log.warn(`${logEvents.rendered} too late`);
	log.error("failed");
	log.info("something else");

	const events = ["rendered", "programStarted", "haproxyReloaded", "warning", "error", undefined];
	expect(lines.map(parseLogEvent)).toEqual(events);
});

it.each(["[ALERT]    (7) : cannot bind socket", "disco-template: no such file"])("treats %s as an error", (line) => {
	expect(parseLogEvent(line)).toBe("error");
});
