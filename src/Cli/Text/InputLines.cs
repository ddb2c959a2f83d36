using Baton.Core.Channels;

namespace Baton.Cli.Text;

/// <summary>The lines of standard input, as bytes. No encoding is assumed.</summary>
internal static class InputLines
{
    private const int MaxBytes = ChannelLimits.LargestKafkaBatchBytes;

    /// <summary>Blocks for each line, and reads no further than its end: LF, or CR LF unless <paramref name="keepsCr"/>.</summary>
    /// <exception cref="CannotLookException">A line is longer than any message can be.</exception>
    public static IEnumerable<byte[]> Read(bool keepsCr = false)
    {
        var (input, line) = (Machine.Input, new List<byte>());
        while (input.ReadByte() is >= 0 and var next)
        {
            if (next == '\n')
            {
                if (!keepsCr && line is [.., (byte)'\r'])
                {
                    line.RemoveAt(line.Count - 1);
                }

                yield return [.. line];
                line.Clear();
            }
            else if (line.Count < MaxBytes)
            {
                line.Add((byte)next);
            }
            else
            {
                throw new CannotLookException($"A line of standard input has over {MaxBytes} bytes.", "Check what is redirected.");
            }
        }

        if (line.Count > 0)
        {
            yield return [.. line];
        }
    }
}
