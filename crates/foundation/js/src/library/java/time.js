// Units of time and a clock, as far as scripts need them to say how long something may take.

import { enumOf } from "./enums.js";
import { JavaObject } from "./object.js";

export const ChronoUnit = enumOf("java.time.temporal.ChronoUnit", ["MILLIS", "SECONDS", "MINUTES", "HOURS", "DAYS"]);

export const TimeUnit = enumOf("java.util.concurrent.TimeUnit", [
  "MILLISECONDS",
  "SECONDS",
  "MINUTES",
  "HOURS",
  "DAYS",
]);

export class Clock extends JavaObject {
  static className = "java.time.Clock";

  static systemUTC() {
    return new Clock();
  }

  static systemDefaultZone() {
    return new Clock();
  }

  millis() {
    return Date.now();
  }
}
