import template from "./default-hsts.ctmpl";
import type { RouteOption } from "./option.ts";

export const defaultHsts: RouteOption<true> = {
	meaning: "adds nginx-proxy's default `Strict-Transport-Security`, unless the application has set its own",
	describe: () => "HSTS",
	fields: (isOn) => ({ DefaultHSTS: isOn === true }),
	template,
};
