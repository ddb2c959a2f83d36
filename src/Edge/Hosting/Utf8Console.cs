using System.Text;

namespace Baton.Edge.Hosting;

/// <summary>
/// Makes a program write UTF-8 on Windows, where .NET uses the console's code page even for files and pipes. The shell shares that code
/// page, so it gets its own back when this is disposed. Create it before anything has taken <see cref="Console.Out"/>.
/// </summary>
public sealed class Utf8Console : IDisposable
{
    private readonly Encoding? _previous;

    /// <summary>Does nothing on other systems.</summary>
    public Utf8Console()
    {
        if (OperatingSystem.IsWindows() && !(Console.IsOutputRedirected && Console.IsErrorRedirected))
        {
            _previous = Console.OutputEncoding;
            Console.OutputEncoding = Encoding;
        }

        EncodeRedirectedOutput();
    }

    /// <summary>UTF-8 without a byte order mark.</summary>
    public static Encoding Encoding { get; } = new UTF8Encoding(encoderShouldEmitUTF8Identifier: false);

    /// <summary>Only for files and pipes. A server is usually killed, and could not restore a console's code page.</summary>
    public static void EncodeRedirectedOutput()
    {
        if (OperatingSystem.IsWindows() && Console.IsOutputRedirected)
        {
            Console.SetOut(new StreamWriter(Console.OpenStandardOutput(), Encoding) { AutoFlush = true });
        }

        if (OperatingSystem.IsWindows() && Console.IsErrorRedirected)
        {
            Console.SetError(new StreamWriter(Console.OpenStandardError(), Encoding) { AutoFlush = true });
        }
    }

    /// <summary>Standard input: the bytes of a file or a pipe as they are, and what is typed on Windows as UTF-8.</summary>
    public static Stream OpenInput()
    {
        if (!OperatingSystem.IsWindows() || Console.IsInputRedirected)
        {
            return Console.OpenStandardInput();
        }

        // With UTF-16, .NET reads characters from the console, whatever its code page.
        Console.InputEncoding = Encoding.Unicode;
        return Encoding.CreateTranscodingStream(Console.OpenStandardInput(), Encoding.Unicode, Encoding.UTF8);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        if (_previous is not null)
        {
            Console.OutputEncoding = _previous;
        }
    }
}
