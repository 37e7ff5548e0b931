import template from "./body-max.ctmpl";
import type { RouteOption } from "./option.ts";
import { invalidValue } from "./values.ts";

export const bodyMax: RouteOption<{ readonly bytes: number; readonly text: string }> = {
	label: "BODY_MAX",
	example: "10MB",
	meaning:
		"returns 413 for larger bodies. With HAProxy, a request without `Content-Length` gets 411 once it reaches 64 KB",
	read(text) {
		// Accepts forms such as 500, 10k, 10 MB and 1.5GiB. All units are powers of 1024, and a space stands for plain
		// bytes.
		const [, number, unit = " "] = /^(\d+(?:\.\d+)?) ?(?:([kmgt])(?:i?b)?|b)?$/.exec(text.toLowerCase()) ?? [];
		const exponent = " kmgt".indexOf(unit);
		const bytes = Math.floor(Number(number) * 1024 ** exponent);

		const isInRange = bytes >= 1 && bytes <= 1024 ** 4;
		if (!isInRange) throw invalidValue("a size from 1B to 1TB, such as 10MB");
		return { bytes, text };
	},
	rejects: "requests",
	describe: ({ text }) => `bodies up to ${text}`,
	fields: (size) => ({ BodyMax: size?.bytes ?? 0 }),
	template,
};
