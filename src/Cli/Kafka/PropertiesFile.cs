using System.Globalization;
using System.Text;
using Baton.Cli.Runtime.Text;
using Baton.Edge.Bodies;

namespace Baton.Cli.Kafka;

/// <summary>One property. It is no record, whose text would show a password.</summary>
/// <param name="file">The path of its file.</param>
/// <param name="line">Where it begins.</param>
/// <param name="name">Its name.</param>
/// <param name="raw">Its value as it was written.</param>
internal sealed class Property(string file, int line, string name, string raw)
{
    public string Name => name;

    /// <summary>As Java reads it, and trimmed, as Kafka does.</summary>
    public string Value => PropertiesFile.Unescape(raw).Trim();

    /// <summary>With its backslashes, as librdkafka reads it.</summary>
    public string Raw => raw.Trim();

    public string Place => $"{Printable.Plain(file)}, line {line}";

    /// <summary>An error that continues the property's name with <paramref name="problem"/>.</summary>
    public CannotLookException Invalid(string problem, string advice) => new($"{Place}: {Printable.Plain(name)} {problem}.", advice);

    /// <summary>The file or folder that it names: from the working directory, as Kafka has it, or else beside the properties.</summary>
    /// <exception cref="CannotLookException">There is none.</exception>
    public string ExistingPath()
    {
        // Java drops the single backslashes of a Windows path.
        string[] spellings = [Value, Raw, Raw.Trim('"', '\'')];
        return spellings.Concat(spellings.Select(path => Path.Combine(Path.GetDirectoryName(file) ?? "", path))).FirstOrDefault(Path.Exists)
            ?? throw Invalid($"names no file: {PropertiesFile.Shown(Raw)}", "Give its path on this machine.");
    }
}

/// <summary>Reads the syntax of <c>java.util.Properties</c>, in UTF-8 or the encoding of a byte order mark.</summary>
internal static class PropertiesFile
{
    private const int MaxBytes = 16 * 1024 * 1024, MaxShownLength = 300;

    private const string EncodingAdvice = "Give a file with lines such as name=value, saved as UTF-8.";

    private static readonly char[] Blanks = [' ', '\t', '\f', '\u00A0', '\uFEFF'];

    /// <summary>The properties by name; the last of a name counts.</summary>
    /// <exception cref="CannotLookException">The file cannot be read, or is no text.</exception>
    public static Dictionary<string, Property> Read(string path)
    {
        var text = ReadText(path);
        if (text.Contains('\0', StringComparison.Ordinal))
        {
            throw new CannotLookException(
                $"{Printable.Plain(path)} is not a text file, or is UTF-16 without a byte order mark.", EncodingAdvice);
        }

        var properties = new Dictionary<string, Property>(StringComparer.Ordinal);
        var lines = text.Split(["\r\n", "\n", "\r"], StringSplitOptions.None);
        for (var next = 0; next < lines.Length;)
        {
            var number = next + 1;
            if (lines[next].TrimStart(Blanks) is "" or ['#' or '!', ..])
            {
                next++;
                continue;
            }

            var (name, raw) = Split(JoinContinued(lines, ref next));
            properties[name] = new Property(path, number, name, raw);
        }

        return properties;
    }

    /// <summary>Reads a small file, which may be a pipe.</summary>
    /// <exception cref="CannotLookException">It cannot be read.</exception>
    public static byte[] ReadBytes(string path)
    {
        try
        {
            using var file = File.OpenRead(path);
            using var bytes = new MemoryStream();
            var buffer = new byte[16 * 1024];
            while (file.Read(buffer) is > 0 and var count)
            {
                bytes.Write(buffer, 0, count);
                if (bytes.Length > MaxBytes)
                {
                    throw Unreadable("it is too large");
                }
            }

            return bytes.ToArray();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw Unreadable(Directory.Exists(path) ? "it is a folder" : File.Exists(path) ? "access is denied" : "it does not exist");
        }

        CannotLookException Unreadable(string why) => new($"Cannot read {Shown(path)}: {why}.", "Check the path and its permissions.");
    }

    /// <summary>A value for an error, unless a stray backslash or a paste may have put a secret into it.</summary>
    public static string Shown(string value) =>
        value.Length > MaxShownLength || value.AsSpan().ContainsAny("=;@\n")
            || value.Contains("password", StringComparison.OrdinalIgnoreCase)
            ? "(not shown, as it may hold a secret)"
            : $"'{Printable.Plain(value)}'";

    /// <summary>Resolves escapes. A malformed <c>\u</c>, as in <c>C:\users</c>, is no error: that property may not matter.</summary>
    public static string Unescape(string raw)
    {
        var text = new StringBuilder(raw.Length);
        for (var i = 0; i < raw.Length; i++)
        {
            if (raw[i] != '\\' || i + 1 == raw.Length)
            {
                text.Append(raw[i]);
            }
            else if (raw[++i] == 'u' && i + 4 < raw.Length
                && ushort.TryParse(raw.AsSpan(i + 1, 4), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var code))
            {
                text.Append((char)code);
                i += 4;
            }
            else
            {
                text.Append(raw[i] switch { 't' => '\t', 'n' => '\n', 'r' => '\r', 'f' => '\f', var other => other });
            }
        }

        return text.ToString();
    }

    private static string ReadText(string path) => EncodedText.Decode(ReadBytes(path), Encoding.UTF8, out var encoding)
        ?? throw new CannotLookException($"{Printable.Plain(path)} is not valid {encoding.WebName}.", EncodingAdvice);

    private static string JoinContinued(string[] lines, ref int next)
    {
        var joined = new StringBuilder();
        while (next < lines.Length)
        {
            var line = lines[next++].TrimStart(Blanks);

            // Java would not continue after " \ ", but nobody who typed that meant anything else.
            if (line.TrimEnd(Blanks) is [.., ' ' or '"', '\\'] trimmed)
            {
                line = trimmed;
            }

            if ((line.Length - line.TrimEnd('\\').Length) % 2 == 0)
            {
                return joined.Append(line).ToString();
            }

            joined.Append(line.AsSpan(0, line.Length - 1));
        }

        return joined.ToString();
    }

    private static (string Name, string Raw) Split(string line)
    {
        var end = 0;
        while (end < line.Length && line[end] is not ('=' or ':') && !Blanks.Contains(line[end]))
        {
            end += line[end] == '\\' && end + 1 < line.Length ? 2 : 1;
        }

        var rest = line[end..].TrimStart(Blanks);
        return (Unescape(line[..end]), (rest is ['=' or ':', .. var value] ? value : rest).Trim(Blanks));
    }
}
