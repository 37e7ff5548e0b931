/** Says where to look for the reason why a service is not in the catalog. */
export const missingServiceAdvice =
	"If its container is running, read the registrator's log (docker logs disco) and run disco doctor";
