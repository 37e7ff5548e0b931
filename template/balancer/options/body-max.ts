import template from "./body-max.ctmpl";
import type { RouteOption } from "./option.ts";
import { wrongValue } from "./values.ts";

export const bodyMax: RouteOption<{ readonly bytes: number; readonly text: string }> = {
	label: "BODY_MAX",
	example: "10MB",
	meaning:
		"returns 413 for larger bodies. With HAProxy, a request without `Content-Length` gets 411 once it reaches 64 KB",
	read(text) {
		const [, number, unit = " "] = /^(\d+(?:\.\d+)?) ?(?:([kmgt])(?:i?b)?|b)?$/.exec(text.toLowerCase()) ?? [];
		const bytes = Math.floor(Number(number) * 1024 ** " kmgt".indexOf(unit));
		if (!(bytes >= 1 && bytes <= 1024 ** 4)) throw wrongValue("a size from 1B to 1TB, such as 10MB");
		return { bytes, text };
	},
	refuses: "requests",
	describe: ({ text }) => `bodies up to ${text}`,
	fields: (size) => ({ BodyMax: size?.bytes ?? 0 }),
	template,
};
