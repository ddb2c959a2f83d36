using System.Globalization;

namespace Baton.DevHost.Clusters;

/// <summary>Takes the lines of one child process and appends them to a file, with the time.</summary>
internal sealed class LogFile(string path) : IDisposable
{
    private readonly Lock _lock = new();

    // On Windows, a viewer that follows the file may have it open, and the user may delete it.
    private readonly StreamWriter _writer = new(File.Open(path, FileMode.Append, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete))
    {
        AutoFlush = true,
    };

    private bool _closed;

    public void Write(string line)
    {
        lock (_lock)
        {
            if (!_closed)
            {
                _writer.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{DateTimeOffset.UtcNow:HH:mm:ss.fff} {line}"));
            }
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            _closed = true;
            _writer.Dispose();
        }
    }
}
