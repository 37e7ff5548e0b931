import type { Endpoints, TimelineEndpoints } from "../../../endpoints/index.ts";
import { methods } from "../../wire/methods.ts";
import type { ServedMethod } from "../../wire/rpc.ts";
import { ask, type Caller, servedRead } from "../caller.ts";

export function timelineClient(caller: Caller): TimelineEndpoints {
	return {
		changes: (question, options) =>
			ask(caller, methods.timeline, {
				fields: { Question: JSON.stringify(question) },
				options,
				take: ({ Answer }) => JSON.parse(Answer),
			}),
	};
}

export function timelineServed({ timeline }: Endpoints): ServedMethod[] {
	if (timeline === undefined) return [];
	return [
		servedRead(
			methods.timeline,
			({ Question }, options) => timeline.changes(JSON.parse(Question), options),
			(answer) => ({ Answer: JSON.stringify(answer) }),
		),
	];
}
