using Spectre.Console;
using Spectre.Console.Rendering;

namespace Baton.Cli.Runtime.Text;

/// <summary>
/// Lays out the tables of <see cref="Lines.Columns"/> so that a row is one line and a name can be copied, however long it is. Spectre would
/// break a name of 249 characters into pieces, or make every row as wide.
/// </summary>
internal sealed class UnwrappedTables : IRenderHook
{
    /// <summary>A wider cell does not widen its column: it shifts the rest of its own row.</summary>
    private const int MaxAlignedWidth = 64;

    private const int Gap = 2;

    /// <inheritdoc/>
    public IEnumerable<IRenderable> Process(RenderOptions options, IEnumerable<IRenderable> renderables) =>
        renderables.Select(r => r is Table table && table.Border == TableBorder.None ? new Layout(table) : r);

    private sealed class Layout(Table table) : Renderable
    {
        protected override IEnumerable<Segment> Render(RenderOptions options, int maxWidth)
        {
            IEnumerable<IEnumerable<IRenderable>> headings = table.ShowHeaders ? [table.Columns.Select(c => c.Header)] : [];
            var rows = headings.Concat(table.Rows)
                .Select(row => row.Select(cell => cell.Render(options, short.MaxValue).ToList()).ToList())
                .ToList();
            var widths = table.Columns
                .Select((_, i) => rows.Select(row => Segment.CellCount(row[i])).Where(w => w <= MaxAlignedWidth).DefaultIfEmpty().Max())
                .ToList();
            return rows.SelectMany(row => Line(row, widths));
        }

        private static IEnumerable<Segment> Line(List<List<Segment>> cells, List<int> widths)
        {
            var last = cells.FindLastIndex(cell => Segment.CellCount(cell) > 0);
            for (var i = 0; i <= last; i++)
            {
                foreach (var segment in cells[i])
                {
                    yield return segment;
                }

                if (i < last)
                {
                    yield return Segment.Padding(Math.Max(0, widths[i] - Segment.CellCount(cells[i])) + Gap);
                }
            }

            yield return Segment.LineBreak;
        }
    }
}
