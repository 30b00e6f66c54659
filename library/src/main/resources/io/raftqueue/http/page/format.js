// Formats numbers and times for display.

const integer = new Intl.NumberFormat('en-US', {maximumFractionDigits: 0});
const precise = new Intl.NumberFormat('en-US', {maximumSignificantDigits: 2});

export const count = number => integer.format(number);

const twoDecimals = new Intl.NumberFormat('en-US', {maximumFractionDigits: 2});

/** 1,000 and 0.37. */
export const decimal = number => twoDecimals.format(number);

/** 1 message, 2 messages. */
export const pluralize = (number, noun) => `${count(number)} ${noun}${number === 1 ? '' : 's'}`;

export const rate = number => (number >= 10 || number === 0 ? integer : precise).format(number);

export const millis = number => `${(number >= 10 ? integer : precise).format(number)} ms`;

export function bytes(number) {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];
  let unit = 0;
  let value = number;
  while (value >= 1024 && unit < units.length - 1) {
    value /= 1024;
    unit++;
  }
  return `${unit === 0 || value >= 100 ? integer.format(value) : value.toFixed(1)} ${units[unit]}`;
}

/** Parses a duration as the server writes it, such as "1500ms". */
export const parseMillis = time => Number.parseInt(time, 10);

export function duration(milliseconds) {
  const seconds = milliseconds / 1000;
  if (seconds < 1) {
    return `${Math.max(0, Math.round(milliseconds))} ms`;
  } else if (seconds < 90) {
    return `${seconds < 10 ? seconds.toFixed(1) : Math.round(seconds)} s`;
  } else if (seconds < 90 * 60) {
    return `${Math.round(seconds / 60)} min`;
  }
  return seconds < 36 * 3600 ? `${(seconds / 3600).toFixed(1)} h` : `${Math.round(seconds / 86400)} d`;
}

export const formatTime = at => new Date(at).toLocaleTimeString(undefined, {hour: '2-digit', minute: '2-digit', second: '2-digit'});
