import { expect, it } from "vitest";
import { DiscoError, isCausedBy } from "./errors.ts";

it("finds a code among the causes, and not in the messages", () => {
	const causes = new AggregateError([new Error("TLS_FAILED"), new DiscoError("CONNECT_TIMEOUT", "")]);
	const error = new DiscoError("JOIN_FAILED", "TLS_FAILED", { cause: causes });

	expect(isCausedBy(error, "JOIN_FAILED")).toBe(true);
	expect(isCausedBy(error, "TLS_FAILED", "CONNECT_TIMEOUT")).toBe(true);
	expect(isCausedBy(error, "TLS_FAILED")).toBe(false);
});

it("ends if an error is its own cause", () => {
	const error = new Error("loop");
	error.cause = error;
	expect(isCausedBy(error, "TLS_FAILED")).toBe(false);
});
