using System.Text;
using Microsoft.Extensions.Logging;

namespace Aspire.Hosting;

/// <summary>Copies the log files of a cluster's servers to its resource's log.</summary>
internal sealed class ServerLogs(string folder, ILogger log)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    private readonly Dictionary<string, long> _copiedBytes = new(StringComparer.Ordinal);
    private readonly byte[] _buffer = new byte[64 * 1024];

    public async Task CopyUntilAsync(Task exited, CancellationToken ct)
    {
        using var timer = new PeriodicTimer(Interval);
        while (await timer.WaitForNextTickAsync(ct).ConfigureAwait(false) && !exited.IsCompleted)
        {
            try
            {
                Array.ForEach(Directory.GetFiles(folder, "*.log"), CopyNewLines);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                // A cluster deletes its files just before it exits.
                log.LogDebug("Could not read the servers' logs: {Reason}", e.Message);
            }
        }
    }

    private void CopyNewLines(string path)
    {
        using var file = File.OpenHandle(path, share: FileShare.ReadWrite | FileShare.Delete);
        var start = _copiedBytes.GetValueOrDefault(path);
        var read = RandomAccess.Read(file, _buffer, start);

        // An unfinished line waits for its end, unless it fills the buffer.
        var whole = _buffer.AsSpan(0, read).LastIndexOf((byte)'\n') + 1;
        var length = whole == 0 && read == _buffer.Length ? read : whole;
        _copiedBytes[path] = start + length;
        var server = Path.GetFileNameWithoutExtension(path);
        foreach (var line in Encoding.UTF8.GetString(_buffer, 0, length).Split(['\r', '\n'], StringSplitOptions.RemoveEmptyEntries))
        {
            log.LogInformation("{Server}: {Line}", server, line);
        }
    }
}
