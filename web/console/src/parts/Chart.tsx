import { useEffect, useRef } from 'preact/hooks';
import uPlot from 'uplot';
import 'uplot/dist/uPlot.min.css';

interface Props {
  title: string;
  unit: string;
  times: number[];
  values: (number | null)[];
}

const height = 110;
const color = (element: Element, name: string) => getComputedStyle(element).getPropertyValue(name);
const ago = (seconds: number) => (seconds === 0 ? 'now' : `${seconds} s ago`);

/** A minute of one number. */
export function Chart({ title, unit, times, values }: Props) {
  const box = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot | null>(null);
  useEffect(() => {
    const element = box.current!;
    const axis = { stroke: () => color(element, '--faint'), grid: { stroke: () => color(element, '--line'), width: 1 }, ticks: { show: false }, font: '11px system-ui' };
    plot.current = new uPlot(
      {
        width: element.clientWidth || 300,
        height,
        padding: [8, 16, 0, 0],
        cursor: { show: false },
        legend: { show: false },
        scales: { x: { range: (_, __, max) => [max - 60, max] }, y: { range: (_, __, max) => [0, max > 0 ? max * 1.15 : 1] } },
        axes: [
          {
            ...axis,
            size: 26,
            gap: 10,
            grid: { show: false },
            splits: (_, __, ___, max) => [max - 60, max - 40, max - 20, max],
            values: (_, ticks) => ticks.map((tick) => ago(ticks.at(-1)! - tick))
          },
          {
            ...axis,
            size: 58,
            space: 30,
            values: (_, ticks) => ticks.map((tick) => `${tick.toLocaleString('en', { notation: 'compact' })} ${unit}`)
          },
        ],
        series: [{}, { stroke: () => color(element, '--accent'), fill: () => color(element, '--accent-faint'), width: 1.75, points: { show: false } }],
      },
      [[], []],
      element,
    );
    const observer = new ResizeObserver(() => plot.current!.setSize({ width: element.clientWidth, height }));
    observer.observe(element);
    return () => {
      observer.disconnect();
      plot.current!.destroy();
    };
  }, []);
  useEffect(() => plot.current!.setData([times, values]), [times, values]);

  const latest = values.at(-1);
  return (
    <figure class="card chart">
      <figcaption>
        {title}
        <strong>{latest === undefined || latest === null ? '–' : `${latest < 10 ? latest.toFixed(1) : Math.round(latest).toLocaleString('en')} ${unit}`}</strong>
      </figcaption>
      <div ref={box} aria-hidden="true" />
    </figure>
  );
}
