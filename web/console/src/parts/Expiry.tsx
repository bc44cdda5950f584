/** A table cell with the day on which a certificate expires. Both times are in milliseconds. */
export function Expiry({ until, now }: { until: number; now: number }) {
  const days = Math.floor((until - now) / 86_400_000);
  return (
    <td class={days < 0 ? 'over' : days < 30 ? 'soon' : ''}>
      {new Date(until).toISOString().slice(0, 10)} ({days < 0 ? 'expired' : `in ${days} days`})
    </td>
  );
}
