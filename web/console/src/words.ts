/** "1 key", "1,200 keys". */
export const counted = (count: number, one: string, many = one + 's'): string =>
  `${count.toLocaleString('en')} ${count === 1 ? one : many}`;

export const capital = (text: string): string => text[0].toUpperCase() + text.slice(1);

/** "2026-12-24 18:30:00", in the reader's zone. */
export const localTime = (milliseconds: number): string => new Date(milliseconds).toLocaleString('sv');
