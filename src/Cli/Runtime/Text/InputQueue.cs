using System.Threading.Channels;

namespace Baton.Cli.Runtime.Text;

/// <summary>Reading standard input blocks. So a typed line is sent at once, while the lines of a file gather during each write.</summary>
internal static class InputQueue
{
    /// <summary>Starts to read. A failure reaches the reader as a <see cref="CannotLookException"/>, behind the lines before it.</summary>
    public static ChannelReader<byte[]> Start(IEnumerable<byte[]> lines, int capacity, CancellationToken ct)
    {
        var queue = Channel.CreateBounded<byte[]>(capacity);
        _ = Task.Run(FillAsync, ct);
        return queue.Reader;

        async Task FillAsync()
        {
            try
            {
                foreach (var line in lines)
                {
                    await queue.Writer.WriteAsync(line, ct);
                }

                queue.Writer.Complete();
            }
            catch (CannotLookException e)
            {
                queue.Writer.Complete(e);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                queue.Writer.Complete(new CannotLookException($"Standard input cannot be read: {e.Message}", "Check what is redirected."));
            }
        }
    }
}
