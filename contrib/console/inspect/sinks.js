// SPDX-License-Identifier: Apache-2.0
// The list of sinks.

import {ago, badge, capitalized, code, count, empty, link, live, nodeLink, none,
    table} from '../kit/kit.js';
import {noted} from './cells.js';
import {showSink} from './sink.js';
import {channelsOf, lag, stateBadge} from './sink_cells.js';

/** @import {Column, Page} from '../kit/kit.js' */
/** @import {Sink} from './sink_cells.js' */

const POLL_MS = 3000;

/** @type {Column<Sink>[]} */
const COLUMNS = [
    {title: 'Sink',
        cell: ({name, target}) => noted(link(name, 'sinks', {name}), target)},
    {title: 'State', wide: true,
        cell: (sink) => noted(stateBadge(sink), capitalized(sink.reason))},
    {title: 'Channels', cell: channelsOf},
    {title: 'Node', cell: ({node}) => node ? nodeLink(node) : none()},
    {title: 'Lag', numeric: true, cell: lag},
    {title: 'Delivered', numeric: true, cell: (sink) => count(sink.delivered)},
    {title: 'Parked', numeric: true,
        cell: ({parked}) => parked > 0 ? badge(count(parked), 'warn') : '0'},
    {title: 'Last success', numeric: true,
        cell: (sink) => ago(sink.last_success_ms)},
];

/** @type {Page} */
export const sinks = {
    path: 'sinks',
    title: 'Sinks',
    show(view) {
        const name = view.params.get('name');

        if (name) {
            showSink(view, name);
            return;
        }
        view.describe('Webhooks and engines that receive the events of their ' +
            'channels.');
        view.root.append(live(view, {
            load: (get) => get('/sinks'),
            draw: (list) => table({label: 'Sinks', columns: COLUMNS,
                rows: list.sinks, key: (sink) => sink.name,
                empty: empty('No sinks yet', ['Add one with ',
                    code('weir sink add'), ', or in the configuration.'])}),
            everyMs: POLL_MS,
        }));
    },
};
