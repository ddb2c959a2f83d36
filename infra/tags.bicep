// Parses BATON_TAGS, such as "cost-center=42;owner=Data team".
func entries(text string) string[] => filter(map(split(text, ';'), entry => trim(entry)), entry => !empty(entry))
func nameOf(entry string) string => trim(split(entry, '=')[0])
func valueOf(entry string) string => trim(skip(entry, indexOf(entry, '=') + 1))

func problemOf(entry string, all string[]) string =>
  indexOf(entry, '=') < 1
    ? 'Write name=value;name=value.'
    : !empty(filter(['<', '>', '%', '&', '?', '/'], character => contains(nameOf(entry), character)))
        ? 'Azure allows none of < > % & ? / in a name.'
        : length(nameOf(entry)) > 128 || length(valueOf(entry)) > 256
            ? 'Use at most 128 characters for a name, and 256 for a value.'
            : startsWith(nameOf(entry), 'azd-') || toLower(nameOf(entry)) == 'baton-cluster'
                ? 'The deployment finds its resources by that tag. Use another name.'
                : length(filter(all, other => toLower(nameOf(other)) == toLower(nameOf(entry)))) > 1 ? 'Give each name once.' : ''

func checkedName(entry string, problem string) string => empty(problem) ? nameOf(entry) : fail('BATON_TAGS has "${entry}". ${problem}')

@export()
func parseTags(text string) object =>
  toObject(entries(text), entry => checkedName(entry, problemOf(entry, entries(text))), entry => valueOf(entry))
