import { fallbackOnFailure } from "../../lib/async/fallback-on-failure.ts";
import { errorMessage } from "../../lib/errors.ts";
import type { ProblemCode } from "../../protocol/api/index.ts";
import type { FailedRequest } from "../facts.ts";

/** Collects the information that could not be read, so that the report lists it as unknown instead of healthy. */
export class Gaps {
	/** Requests that failed. */
	readonly unanswered: FailedRequest[] = [];
	/** Descriptions of things that cannot be checked from this machine or with this token. They are not failures. */
	readonly unchecked: string[] = [];

	/** Returns an error handler for a request. The handler records the failure and returns `fallback`. */
	recordFailure<Fallback>(code: ProblemCode, subject: string, fallback: Fallback): (error: unknown) => Fallback {
		return (error) => {
			const result = fallbackOnFailure(fallback)(error);
			this.unanswered.push({ code, subject, error: errorMessage(error) });
			return result;
		};
	}
}
