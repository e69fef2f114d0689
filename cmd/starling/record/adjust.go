package record

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"starling/accounting"
	"starling/api/client"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
)

func NewCorrect(a *cli.App) *cobra.Command {
	var reason, key, tariff string
	cmd := &cobra.Command{
		Use:   "correct ATTEMPT NAME=AMOUNT[UNIT]…",
		Short: "Correct what an attempt used, and charge the difference",
		Long: `Correct the recorded usage of an attempt that has ended, and charge the difference.
This command is for operators and accountants of the site that ran the attempt. The new
usage is priced at the attempt's original tariff and exchange rate.

ATTEMPT is an id that starling history shows. The correction applies only to the
resources that you name. An amount of 0 removes a resource from the attempt's usage. If
you add a resource that wasn't reported before, give a unit with the amount. The usage
that the executor originally reported stays on record.`,
		Example: `  starling correct 01a29896-a327 core-seconds=3600 --reason "idle cores were counted"
  starling correct 01a29896-a327 dark-time=300s poor-seeing=0s --reason "log of the night"`,
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) < 2 {
				return cli.Usage("give an attempt and what it used, as in: starling correct ATTEMPT core-seconds=3600")
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := a.Connect()
			if err != nil {
				return err
			}
			entry, ref, err := entryOf(a, cmd.Context(), c, args[0])
			if err != nil {
				return err
			}
			entry = upToDate(a, cmd.Context(), c, entry)
			used, err := amended(entry, args[1:])
			if err != nil {
				return err
			}
			order := map[string]any{"resources": used, "reason": reason}
			if tariff != "" {
				order["tariff"] = tariff
			}
			answer, err := c.Adjust(cmd.Context(), ref, "corrections", order, key)
			if err != nil {
				return err
			}
			return cmp.Or(printAdjusted(a, answer), checkSoleCorrection(entry, answer))
		},
	}
	orderFlags(a, cmd, &reason, &key)
	cmd.Flags().StringVar(&tariff, "tariff", "", "price the usage by this tariff, if the attempt's original tariff is not on record")
	return cmd
}

// checkSoleCorrection fails if two corrections were built on the same entry. Each states the whole usage, so the later
// one has undone the earlier one.
func checkSoleCorrection(before *accounting.HistoryEntry, after *client.Adjusted) error {
	if after.Duplicate || countCorrections(&after.HistoryEntry) <= countCorrections(before)+1 {
		return nil
	}
	return fmt.Errorf("another correction was recorded at the same time as yours, and only the later one counts; "+
		"check starling history %s, and correct the attempt again", display.Clean(string(after.HistoryRef)))
}

func countCorrections(entry *accounting.HistoryEntry) (count int) {
	for _, adjustment := range entry.Adjustments {
		if adjustment.Kind == accounting.EntryCorrection {
			count++
		}
	}
	return count
}

// amended is what an attempt used by the newest word on it, with what is said
// now.
func amended(entry *accounting.HistoryEntry, words []string) ([]accounting.Quantity, error) {
	used := slices.Clone(entry.Resources)
	if entry.Corrected != nil {
		used = slices.Clone(entry.Corrected.Resources)
	}
	for _, word := range words {
		name, text, found := strings.Cut(word, "=")
		number := strings.TrimRightFunc(text, func(r rune) bool { return !strings.ContainsRune("0123456789.", r) })
		if !found || name == "" || number == "" {
			return nil, cli.Usage("%q is not NAME=AMOUNT[UNIT], as core-seconds=3600 or dark-time=300s", word)
		}
		if seconds := accounting.ResourceOfHours(name); seconds != "" {
			q, err := accounting.NewQuantity(accounting.Resource(name), number, accounting.Unit(text[len(number):]))
			if err == nil {
				q, err = accounting.ReadHours(q)
			}
			if err != nil {
				return nil, cli.Usage("%q: %v", word, err)
			}
			name, number = string(seconds), string(q.Amount.Format(q.Unit))
			text = number + string(q.Unit)
		}
		i := slices.IndexFunc(used, func(q accounting.Quantity) bool { return string(q.Name) == name })
		unit := accounting.Unit(text[len(number):])
		if unit == "" && i >= 0 {
			unit = used[i].Unit
		}
		q, err := accounting.NewQuantity(accounting.Resource(name), number, unit)
		if err != nil {
			return nil, cli.Usage("%q: %v", word, err)
		}
		switch {
		case i < 0 && unit == "":
			return nil, cli.Usage("the attempt has no %s; to add it, give its unit too, as in %s=%ss", name, name, number)
		case i < 0:
			used = append(used, q)
		case used[i].Unit != q.Unit:
			return nil, cli.Usage("%q: the attempt has %s in %s", word, name, used[i].Unit)
		default:
			used[i] = q
		}
	}
	return used, nil
}

func NewRefund(a *cli.App) *cobra.Command {
	return newCredit(a, "refunds", "refund", "Refund an attempt that went wrong",
		`Refund what an attempt was charged, because something went wrong. This command is for
operators and accountants of the site that ran the attempt. ATTEMPT is an id that
starling history shows. The refunds for an attempt never exceed the charge for that
attempt.`)
}

func NewDiscount(a *cli.App) *cobra.Command {
	return newCredit(a, "discounts", "discount", "Give a discount on what an attempt was charged",
		`Give a discount on what an attempt was charged. This command is for operators and
accountants of the site that ran the attempt. ATTEMPT is an id that starling history
shows. To give many discounts, set them in the site's tariff instead (see starling
config).`)
}

func newCredit(a *cli.App, path, verb, short, long string) *cobra.Command {
	var reason, key, resource string
	var all bool
	cmd := &cobra.Command{
		Use:     verb + " ATTEMPT (AMOUNT [UNIT] | --all)",
		Short:   short,
		Long:    long,
		Example: fmt.Sprintf("  starling %[1]s 01a29896-a327 1.25 EUR --reason \"the disk was full\"\n  starling %[1]s 01a29896-a327 --all --reason \"lost to a power cut\"", verb),
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) < 1 || len(args) > 3 || all != (len(args) == 1) {
				return cli.Usage("give an attempt and an amount, as 1.25 EUR, or --all")
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := a.Connect()
			if err != nil {
				return err
			}
			entry, ref, err := entryOf(a, cmd.Context(), c, args[0])
			if err != nil {
				return err
			}
			var amounts any
			if all {
				billed := wholeCredit(upToDate(a, cmd.Context(), c, entry), accounting.EntryKind(verb))
				if len(billed) == 0 {
					return fmt.Errorf("attempt %s is charged nothing, so there is nothing to give back", ref)
				}
				if cmd.Flags().Changed("resource") {
					wanted := cmp.Or(accounting.ResourceOfHours(resource), accounting.Resource(resource))
					billed = slices.DeleteFunc(billed, func(q accounting.Quantity) bool { return q.Name != wanted })
					if len(billed) == 0 {
						return fmt.Errorf("attempt %s has no charge for %q; starling history %[1]s shows its charges", ref, resource)
					}
				}
				amounts = billed
			} else {
				amount := map[string]string{"name": resource, "amount": args[1]}
				if len(args) == 3 {
					amount["unit"] = args[2]
				}
				amounts = []any{amount}
			}
			answer, err := c.Adjust(cmd.Context(), ref, path, map[string]any{"amounts": amounts, "reason": reason}, key)
			if err != nil {
				return err
			}
			return printAdjusted(a, answer)
		},
	}
	orderFlags(a, cmd, &reason, &key)
	cmd.Flags().StringVar(&resource, "resource", string(accounting.Monetary), "the resource: monetary, energy, carbon, …")
	cmd.Flags().BoolVar(&all, "all", false, "give back the whole amount that the attempt was charged")
	return cmd
}

// wholeCredit returns the amounts that leave an attempt without a charge. The ledger takes a discount off the unbilled
// part first, so a discount must cover that part too.
func wholeCredit(entry *accounting.HistoryEntry, kind accounting.EntryKind) (amounts []accounting.Quantity) {
	if kind != accounting.EntryDiscount || entry.Bill == nil {
		return entry.Billed()
	}
	for _, line := range entry.Bill {
		if line.Billed > 0 {
			amounts = append(amounts, line.Quantity(line.Billed+line.Unbilled))
		}
	}
	return amounts
}

// entryOf reads the record of the attempt that a user means.
func entryOf(a *cli.App, ctx context.Context, c *client.Client, typed string) (*accounting.HistoryEntry, string, error) {
	return ofAttempt(a, ctx, c, typed, func(ref string) (*accounting.HistoryEntry, error) { return c.HistoryEntry(ctx, ref) })
}

// upToDate reads an attempt again, for an order that is built from its amounts. The node's own copy may lack an order that
// another site has just carried out. If the read fails, the copy has to do: a node takes orders even without a majority.
func upToDate(a *cli.App, ctx context.Context, c *client.Client, copied *accounting.HistoryEntry) *accounting.HistoryEntry {
	c.Consistency = "strong"
	entry, err := c.HistoryEntry(ctx, string(copied.HistoryRef))
	if err != nil {
		cli.Say(a.Err, "warning: this order uses the node's own copy of the attempt, which may be out of date; check the result with starling history")
		return copied
	}
	return entry
}

func orderFlags(a *cli.App, cmd *cobra.Command, reason, key *string) {
	cmd.Flags().StringVar(reason, "reason", "", "the reason, which is recorded")
	cmd.Flags().StringVar(key, "key", "", "any text that identifies this change. If you repeat the change with the same key, the change is not applied twice")
	_ = cmd.MarkFlagRequired("reason")
}

// printAdjusted says what has become of an attempt's charges.
func printAdjusted(a *cli.App, answer *client.Adjusted) error {
	if a.ForPrograms() {
		return a.WriteDocument(answer)
	}
	if answer.Duplicate {
		cli.Say(a.Err, "this order was carried out before, with the same key; nothing has changed")
	}
	cli.Say(a.Out, "attempt %s of %s, %s", display.Clean(string(answer.HistoryRef)), display.Clean(answer.Owners.Payer().String()), display.Clean(string(answer.Period)))
	row := func(name, value string) { cli.Label(a.Out, a.OutWidth, len("  priced    "), "  "+name, value) }
	booked, measured := display.Resources(inForce(&answer.HistoryEntry))
	row("booked", booked)
	row("measured", measured)
	row("priced", exactly(answer.Charges))
	for _, adjustment := range answer.Adjustments {
		row(adjustmentLabel(adjustment), adjustmentText(adjustment))
	}
	row("charged", cmp.Or(exactly(answer.HistoryEntry.Billed()), "nothing"))
	return nil
}

// inForce is what an attempt used by the newest word on it.
func inForce(h *accounting.HistoryEntry) []accounting.Quantity {
	if h.Corrected != nil {
		return h.Corrected.Resources
	}
	return h.Resources
}

func adjustmentLabel(a accounting.Adjustment) string {
	if a.Kind == accounting.EntryCorrection {
		return "corrected"
	}
	return string(a.Kind)
}

func adjustmentText(a accounting.Adjustment) string {
	text := "-" + exactly(a.Amounts)
	if a.Kind == accounting.EntryCorrection {
		text = "to " + cmp.Or(exactly(a.Charges), "nothing")
	}
	return text + ", by " + string(a.By) + ": " + a.Reason
}

// exactly lists amounts as they are, to the last digit.
func exactly(list []accounting.Quantity) string {
	var parts []string
	for _, q := range list {
		text := string(q.Amount.Format(q.Unit)) + " " + string(q.Unit)
		if accounting.HourName(q.Name, q.Unit) != "" { // whose name says the unit
			text = string(q.Amount.Format(q.Unit))
		}
		if q.Name != accounting.Monetary {
			text += " " + string(q.Name)
		}
		parts = append(parts, display.Clean(text))
	}
	return strings.Join(parts, ", ")
}
