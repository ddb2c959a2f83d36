using System.Text;
using Baton.Core.Log.Channels;

namespace Baton.Cli.Runtime.Text;

/// <summary>
/// The lines of an input, as bytes. Text that begins with a byte order mark becomes UTF-8 without it. All other input keeps its bytes.
/// </summary>
/// <param name="input">It is read ahead, and not closed.</param>
/// <param name="isRaw">A byte order mark and the CR of a CR LF are data too.</param>
/// <param name="maxLength">The longest line.</param>
#pragma warning disable CA1001 // The reader leaves its input open, and holds nothing else.
internal sealed class InputLines(Stream input, bool isRaw = false, int maxLength = ChannelLimits.LargestKafkaBatchBytes)
#pragma warning restore CA1001
{
    /// <summary>More than a pipe holds. A reader whose buffer was filled reads on, and would hold complete lines back.</summary>
    private const int BufferBytes = 2 * 1024 * 1024;

    // Latin-1 has one character for each byte, so it returns any input unchanged.
    private readonly StreamReader _reader =
        new(input, Encoding.Latin1, detectEncodingFromByteOrderMarks: !isRaw, BufferBytes, leaveOpen: true);

    private readonly char[] _block = new char[16 * 1024];
    private ReadOnlyMemory<char> _unread;
    private long _number;

    /// <summary>Blocks for each line, and waits for nothing after its end.</summary>
    /// <exception cref="CannotLookException">A line is longer than any message can be, or does not fit the byte order mark.</exception>
    public IEnumerable<byte[]> Read()
    {
        var line = new StringBuilder();
        while (TryFill())
        {
            var end = _unread.Span.IndexOf('\n');
            line.Append(end < 0 ? _unread : _unread[..end]);
            _unread = end < 0 ? default : _unread[(end + 1)..];
            if (line.Length > maxLength)
            {
                throw new CannotLookException(
                    $"Line {_number + 1} of standard input has over {maxLength} bytes.", "Check what is redirected.");
            }

            if (end >= 0)
            {
                if (!isRaw && line is [.., '\r'])
                {
                    line.Length--;
                }

                yield return Encode(line.ToString());
                line.Clear();
            }
        }

        if (line.Length > 0)
        {
            yield return Encode(line.ToString());
        }
    }

    private bool TryFill()
    {
        if (_unread.IsEmpty)
        {
            _unread = _block.AsMemory(0, _reader.Read(_block));
        }

        return !_unread.IsEmpty;
    }

    private byte[] Encode(string line)
    {
        _number++;
        var encoding = _reader.CurrentEncoding;
        if (encoding.Equals(Encoding.Latin1))
        {
            return encoding.GetBytes(line);
        }

        // The reader has left U+FFFD for what it could not decode.
        return line.Contains('\uFFFD', StringComparison.Ordinal)
            ? throw new CannotLookException(
                $"Standard input has the byte order mark of {encoding.WebName}, but line {_number} has U+FFFD or other bytes.",
                "Save it as UTF-8 without a mark. `topics produce --raw` sends any bytes as they are.")
            : Encoding.UTF8.GetBytes(line);
    }
}
